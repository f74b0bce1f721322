private import GridCollections
import GridDeterminism
import GridIdentity
import GridReplication
import GridStore
import GridVersioning
private import Synchronization

/// The latest changes that this node has made to watched keys; all threads share it.
///
/// A record gets its position from the hybrid clock within the lock of the log. So once the clock has passed a stamp, the log is
/// complete up to it, and the logs of all members merge into one order.
package final class ChangeLog: Sendable {
    private struct Interest: Sendable {
        let interest: ChangeInterest
        let since: HybridTimestamp
        var valuesSince: HybridTimestamp?
        var endsAt: WallTime
    }

    private struct Recipient: Sendable {
        let nudge: @Sendable () -> Void
    }

    private struct State: Sendable {
        /// The records from index `first` on, each with the mask bits of the interests that it matches.
        var records: [(mask: UInt64, record: ChangeRecord)?] = []
        var first = 0
        var byteCount = 0
        /// For each mask bit: the position of the latest record, and of the latest dropped one.
        var latest = [HybridTimestamp](repeating: .zero, count: 64)
        var dropped = [HybridTimestamp](repeating: .zero, count: 64)
        var ownership = Ownership.none
        var recipient: Recipient?
    }

    /// How many keys and prefixes may be watched in a cluster.
    package static let maximumInterestCount = 65_536
    /// A longer value is not logged.
    package static let maximumValueByteCount = 1 << 20
    /// For how long changes are logged after the last registration of an interest.
    static let interestLifetime = Duration.seconds(600)
    private static let maximumByteCount = 16 << 20
    private static let maximumPageByteCount = 256 << 10

    private let audience: Audience
    private let clock: HybridLogicalClock
    private let origin: OriginTag
    /// A 32nd of the memory limit, up to ``maximumByteCount``.
    private let capacityInBytes: Int
    private let state = Locked(State())
    private let interests = FilteredTable<Interest>()
    /// The union of the length bits of all interests; zero while nothing is watched.
    private let lengths = Atomic<UInt64>(0)
    /// Whether the log observes expiries and invalidations in the store; its lock also guards adding and removing interests.
    private let observesEnds = Locked(false)

    init(for audience: Audience, clock: HybridLogicalClock, origin: OriginTag, memoryLimitInBytes: Int) {
        self.audience = audience
        self.clock = clock
        self.origin = origin
        capacityInBytes = min(memoryLimitInBytes / 32, Self.maximumByteCount)
    }

    /// About how much memory it takes.
    package var byteCount: Int { state.withLock { $0.byteCount } + 192 * interests.count }

    /// Sets the observer that runs, on any thread, when an owner has new changes for this node's watchers.
    package func observeNudges(_ observer: @escaping @Sendable () -> Void) {
        state.withLock { $0.recipient = Recipient(nudge: observer) }
    }

    func nudge() { state.withLock { $0.recipient }?.nudge() }

    // MARK: Logging

    /// Logs a change that was stamped here, if its key is watched.
    func note(
        _ kind: ChangeKind, ofKey key: Span<UInt8>, in slot: KeySlot, _ version: Version,
        _ store: ShardedStore
    ) {
        if lengths.load(ordering: .acquiring) != 0 { log(kind, ofKey: key, in: slot, version, store) }
    }

    /// Logs a gap for all watchers, because they may miss changes of any key.
    func noteGap() {
        guard lengths.load(ordering: .acquiring) != 0, !PlantedDefect.silentGap.isPlanted else { return }
        append(mask: .max) { ChangeRecord(gapAt: $0) }
    }

    /// Logs a gap if the owners have changed: a departed owner's log is lost, and a new owner learns the interests too late.
    func ownershipChanged(to new: Ownership) {
        if !state.withLock({ exchange(&$0.ownership, with: new) }).hasSameHosts(as: new) { noteGap() }
    }

    /// Stops logging for interests that have not been renewed.
    func expire(at wall: WallTime) {
        guard interests.count > 0 else { return }
        observesEnds.withLock { _ in
            let count = interests.count
            interests.removeAll { $0.endsAt <= wall }
            guard interests.count < count else { return }
            lengths.store(interests.values.reduce(0) { $0 | $1.interest.lengthBit }, ordering: .releasing)
            guard interests.count == 0 else { return }
            state.withLock { ($0.records, $0.first, $0.byteCount) = ([], 0, 0) }
        }
    }

    @inline(never)
    private func log(
        _ kind: ChangeKind, ofKey key: Span<UInt8>, in slot: KeySlot, _ version: Version,
        _ store: ShardedStore
    ) {
        let (mask, wantsValue) = interest(in: key)
        guard mask != 0 else { return }
        let name = [UInt8](copying: key)
        // Within the lock of the shard, so that no record follows that of a later version.
        let isHeld = store.visitStoredEntry(forKey: key, in: slot, extent: .outline) { held, stored in
            if held.version > version, kind == .stored || held.isLive(at: version.timestamp.wall) { return }
            let isWanted =
                wantsValue && kind == .stored && held.version == version && !held.isTombstone
                && !held.isCollection
                && held.valueByteCount(storedByteCount: stored.count) <= Self.maximumValueByteCount
            let form = isWanted ? StoredForm(metadata: held, copying: stored) : nil
            append(mask: mask) { ChangeRecord(at: $0, kind, key: name, version: version, form: form) }
        }
        if !isHeld {
            append(mask: mask) { ChangeRecord(at: $0, kind, key: name, version: version, form: nil) }
        }
    }

    private func logEnd(ofKey key: Span<UInt8>, _ version: Version, as kind: ChangeKind) {
        let mask = interest(in: key).mask
        guard mask != 0, state.withLock({ $0.ownership }).isPrimary(of: KeySlot(of: key)) else { return }
        let name = [UInt8](copying: key)
        append(mask: mask) { ChangeRecord(at: $0, kind, key: name, version: version, form: nil) }
    }

    private func interest(in key: Span<UInt8>) -> (mask: UInt64, wantsValue: Bool) {
        var (mask, wantsValue): (UInt64, Bool) = (0, false)
        ChangeInterest.forEach(matching: key, lengths: lengths.load(ordering: .acquiring)) { interest in
            guard let known = interests[interest.rawValue] else { return }
            mask |= interest.bit
            if known.valuesSince != nil { wantsValue = true }
        }
        return (mask, wantsValue)
    }

    private func append(mask: UInt64, _ record: (Version) -> ChangeRecord) {
        state.withLock { state in
            let stamp = clock.stamp(at: WallTime(milliseconds: 0))
            let new = record(Version(timestamp: stamp, origin: origin))
            state.records.append((mask, new))
            state.byteCount += new.byteCount
            mask.forEachBit { state.latest[$0] = stamp }
            while state.byteCount > capacityInBytes, state.first < state.records.count - 1,
                let (bits, old) = state.records[state.first].take()
            {
                bits.forEachBit { state.dropped[$0] = old.position.timestamp }
                state.byteCount -= old.byteCount
                state.first += 1
            }
            guard state.first * 2 > state.records.count else { return }
            state.records.removeFirst(exchange(&state.first, with: 0))
        }
    }

    // MARK: Answering

    /// Whether there is a record after `position` for one of these interests.
    func hasRecord(after position: Version, for mask: UInt64) -> Bool {
        state.withLock { state in
            var isFound = false
            mask.forEachBit {
                if Version(timestamp: state.latest[$0], origin: origin) > position { isFound = true }
            }
            return isFound
        }
    }

    /// - Precondition: the clock has passed `askedAt`.
    func page(
        for question: ChangeQuestion, askedAt: HybridTimestamp, of store: ShardedStore, at wall: WallTime
    )
        -> ChangePage
    {
        var page = ChangePage(askedAt: askedAt)
        page.loggedSince = register(question.registrations, since: askedAt, in: store, at: wall)
        guard let after = question.after else { return page }
        state.withLock { state in
            question.mask.forEachBit { bit in
                guard Version(timestamp: state.dropped[bit], origin: origin) > after else { return }
                page.droppedMask |= 1 << UInt64(bit)
                page.droppedUpTo = max(page.droppedUpTo, state.dropped[bit])
            }
            var range = state.first..<state.records.count
            while !range.isEmpty {
                let middle = range.lowerBound + range.count / 2
                let isBefore = state.records[middle].map { $0.record.position <= after } ?? true
                range = isBefore ? middle + 1..<range.upperBound : range.lowerBound..<middle
            }
            var byteCount = 0
            for case (let mask, let record)? in state.records[range.lowerBound...]
            where mask & question.mask != 0 {
                guard record.position.timestamp <= askedAt else { return }
                if let last = page.records.last,
                    page.records.count == ChangePage.maximumRecordCount
                        || byteCount >= Self.maximumPageByteCount
                {
                    return page.end = last.position
                }
                page.records.append(record)
                byteCount += record.byteCount
            }
        }
        return page
    }

    private func register(
        _ registrations: [ChangeQuestion.Registration], since stamp: HybridTimestamp, in store: ShardedStore,
        at wall: WallTime
    ) -> [HybridTimestamp?] {
        guard !registrations.isEmpty else { return [] }
        audience.join()
        return observesEnds.withLock { isObserving in
            if !exchange(&isObserving, with: true) {
                LabelledEntries(of: store).observeEnds { [self] key, version, isInvalidated in
                    logEnd(ofKey: key, version, as: isInvalidated ? .invalidated : .expired)
                }
            }
            return registrations.map { registration in
                let (interest, hasRoom) = (registration.interest, interests.count < Self.maximumInterestCount)
                var since: HybridTimestamp?
                interests.update(interest.rawValue) { known in
                    if known == nil, hasRoom {
                        known = Interest(interest: interest, since: stamp, endsAt: wall)
                    }
                    known?.endsAt = wall + Self.interestLifetime
                    if registration.wantsValues, known?.valuesSince == nil { known?.valuesSince = stamp }
                    since = registration.wantsValues ? known?.valuesSince : known?.since
                }
                lengths.bitwiseOr(interest.lengthBit, ordering: .releasing)
                return since
            }
        }
    }
}

extension UInt64 {
    /// Calls `body` with the number of each bit that is set.
    fileprivate func forEachBit(_ body: (Int) -> Void) {
        var rest = self
        while rest != 0 {
            body(rest.trailingZeroBitCount)
            rest &= rest - 1
        }
    }
}
