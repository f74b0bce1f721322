private import GridCollections
package import GridDeterminism
import GridIdentity
private import Synchronization

/// Reading values, which takes no lock.
///
/// Nearly every hit is the first entry that the key's tag leads to. That is tried first, in a straight line of few instructions, so
/// that the processor begins with the next read while this one waits for memory. Everything else takes a second look.
extension ShardedStore {
    /// Calls `body` with the value of a live entry, not compressed, and marks the entry as used; returns whether there is one.
    ///
    /// `hasPassed` says whether an expiry has been reached, so no clock is read for an entry without one. `body` must be brief and must not
    /// call the store: until it returns, no memory of the shard is used again.
    package func visitValue(
        forKey key: Span<UInt8>, _ fingerprint: KeyFingerprint, hasPassed: (WallTime) -> Bool,
        _ body: (Span<UInt8>) -> Void
    ) -> Bool {
        // The entry stays in place during the visit.
        visitLikelyEntry(of: key, fingerprint, hasPassed) { body(unsafe $0.storedBytes.span) }
            || visitEntry(of: key, fingerprint, hasPassed) {
                $0.withStoredEntry(settings.dictionary) { $0.withValue(body) }
            }
    }

    /// The same, with what else is known of the entry.
    package func visitEntry(
        forKey key: Span<UInt8>, _ fingerprint: KeyFingerprint, at now: WallTime,
        _ body: (Span<UInt8>, EntryMetadata) -> Void
    ) -> Bool {
        visitEntry(of: key, fingerprint, { $0 <= now }) { entry in
            entry.withStoredEntry(settings.dictionary) { stored in
                stored.withValue { value in body(value, stored.metadata) }
            }
        }
    }

    /// A copy of the value of a live entry, or `nil` when there is none.
    package func value(forKey key: Span<UInt8>, _ fingerprint: KeyFingerprint, at now: WallTime) -> [UInt8]? {
        read(key, fingerprint, at: now) { $0.valueCopy(settings.dictionary) }
    }

    /// Copies the value of a live entry to the beginning of `buffer`, as far as it fits.
    ///
    /// - Returns: how long the value is, or `nil` when there is none.
    package func copyValue(
        forKey key: Span<UInt8>, _ fingerprint: KeyFingerprint, at now: WallTime,
        into buffer: inout MutableSpan<UInt8>
    ) -> Int? {
        read(key, fingerprint, at: now) { $0.copyValue(settings.dictionary, into: &buffer) }
    }

    /// Whether reads without a lock are counted and sampled for hot keys; a benchmark turns it off to see what that costs.
    package var countsReads: Bool {
        get { isCountingReads.load(ordering: .relaxed) }
        set { isCountingReads.store(newValue, ordering: .relaxed) }
    }

    @inline(__always)
    private func read<Result>(
        _ key: Span<UInt8>, _ fingerprint: KeyFingerprint, at now: WallTime, _ body: (Entry) -> Result
    ) -> Result? {
        var likely: Result?
        if visitLikelyEntry(of: key, fingerprint, { $0 <= now }, { likely = body($0) }) { return likely }
        var result: Result?
        _ = visitEntry(of: key, fingerprint, { $0 <= now }) { result = body($0) }
        return result
    }

    /// Calls `body` with the entry that the tag leads to if it is a live value of the key, as written; returns whether it is.
    @inline(__always)
    private func visitLikelyEntry(
        of key: Span<UInt8>, _ fingerprint: KeyFingerprint, _ hasPassed: (WallTime) -> Bool,
        _ body: (Entry) -> Void
    ) -> Bool {
        let directory = shard(of: fingerprint.slot).directory
        guard
            let registration = readers.enterAgain(shard: settings.shardNumber(ofSlot: fingerprint.slotIndex))
        else { return false }
        defer { registration.leave() }
        let unsweptFence = directory.unsweptFence
        guard let bucket = directory.firstBucket(of: fingerprint),
            let entry = directory.likelyEntry(of: fingerprint, in: bucket)
        else { return false }
        entry.prefetchRest()
        guard
            _fastPath(
                entry.timestamp > unsweptFence && entry.hasKey(key) && !entry.hasExpired(hasPassed)
                    && entry.isRawValue)
        else {
            return false
        }
        body(entry)
        entry.noteUse()
        count(.hit, of: key, fingerprint, registration)
        return true
    }

    /// Calls `body` with a live entry, which stays in place meanwhile; returns whether there is one.
    @inline(never)
    private func visitEntry(
        of key: Span<UInt8>, _ fingerprint: KeyFingerprint, _ hasPassed: (WallTime) -> Bool,
        _ body: (Entry) -> Void
    ) -> Bool {
        func visit(_ entry: Entry?, behind unsweptFence: UInt64) -> ReadOutcome {
            if let entry, fences.hides(entry, behind: unsweptFence) { return .absent }
            let outcome = ReadOutcome(reading: entry, hasPassed)
            if outcome == .hit, let entry { body(entry) }
            return outcome
        }
        let shard = shard(of: fingerprint.slot)
        if let registration = readers.enter(shard: settings.shardNumber(ofSlot: fingerprint.slotIndex)) {
            // A writer that holds the lock may wait for readers, so nobody asks for the lock before leaving.
            defer { registration.leave() }
            let unsweptFence = shard.directory.unsweptFence
            if case .settled(let entry) = shard.directory.lookAgain(for: key, fingerprint) {
                let outcome = visit(entry, behind: unsweptFence)
                count(outcome, of: key, fingerprint, registration)
                return outcome == .hit
            }
        }
        return shard.withLock { state in
            let outcome = visit(
                shard.directory.find(key, fingerprint)?.entry, behind: shard.directory.unsweptFence)
            state.count(outcome)
            return outcome == .hit
        }
    }

    @inline(__always)
    private func count(
        _ outcome: ReadOutcome, of key: Span<UInt8>, _ fingerprint: KeyFingerprint,
        _ registration: Registration
    ) {
        guard countsReads else { return }
        let count = registration.count(outcome)
        if _slowPath(outcome == .hit && HotKeys.isNoted(count)) { noteHotKey(key, fingerprint) }
    }

    /// Notes one read of many; when another thread is about to do the same, this one is left out.
    @inline(never)
    func noteHotKey(_ key: Span<UInt8>, _ fingerprint: KeyFingerprint) {
        hotKeys.withLockIfAvailable { hotKeys in hotKeys.note(key, hash: fingerprint.hash) }
    }
}
