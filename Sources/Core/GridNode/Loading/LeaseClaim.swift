package import GridDeterminism
import GridIdentity
import GridPlacement
package import GridReplication
package import GridStore
package import GridVersioning

/// The state machine that gets either the value of a key or the lease to load it.
///
/// A lease is an entry: one without a value, or the stale value with a mark in its label. So the primary orders it like any change,
/// and it is replicated and handed off. Any change of the key ends it; see ``Lease``.
///
///     claim if absent ──► granted
///           │ the entry
///           ├──► found       it will do
///           ├──► busy        another holder has time left
///           └──► claim if that version ──► granted, or the entry again
///
/// Source: Nishtala et al., "Scaling Memcache at Facebook" (NSDI 2013), section 3.2.1.
package struct LeaseClaim: Sendable {
    package enum Step: Sendable {
        /// Execute this update, and pass the answer to ``LeaseClaim/receive(_:isRepeated:at:accepting:)``.
        case send(EntryUpdate)
        case found(FoundEntry)
        case granted(Lease)
        /// Wait for ``KeyWaits``, but no longer than this.
        case busy(for: Duration)
        case failed(OperationFailure)
    }

    /// After this long a waiter checks the key again in any case, because invalidations can be lost.
    package static let longestWait = Duration.seconds(2)
    /// How long the lease of an unknown member is respected, because that member may have just joined.
    private static let joiningTime = Duration.seconds(2)
    private static let maximumAttemptCount = 8

    /// The label to store the result with.
    package let label: EntryLabel
    /// How long the lease lasts that the next step asks for.
    package var duration: Duration
    /// Whether a value that stays under the lease keeps its ``ItemMark``, or gets one; every member must support item marks.
    package var marksItem = false
    /// Whether a takeover keeps the ``Lease/token``, so that the load which is taken over may still be stored.
    package var keepsToken = false
    /// A value whose ``FoundEntry/basis`` is older is known to be outdated; the lease drops it instead of giving it a new version.
    package var floor = HybridTimestamp.zero

    private let replica: Replica
    private let key: [UInt8]
    private var replaced: FoundEntry?
    /// The label of the latest attempt.
    private var sent: EntryLabel?
    private var failureCount = 0
    private var attemptCount = 0

    /// Prepares a claim; the load must not have begun, because invalidations count from now on.
    package init(
        of key: [UInt8], tags: [TagID], staleWindow: Duration, for duration: Duration, at replica: Replica,
        wall: WallTime
    ) {
        label = replica.tags.label(tags, staleWindow: staleWindow, at: wall)
        self.replica = replica
        self.key = key
        self.duration = duration
    }

    /// An update that changes nothing, and reports the entry as a loader sees it.
    package static func look(at key: [UInt8]) -> EntryUpdate {
        let never = Version(timestamp: .zero, origin: OriginTag(rawValue: 0))
        var update = EntryUpdate(
            key: key, condition: .ifVersion(never), value: .delete, reportsPrevious: true)
        update.labelling = .leasing
        return update
    }

    /// The first step.
    package mutating func begin(at wall: WallTime) -> Step { claim(over: nil, at: wall) }

    /// Takes the answer to what was sent; `isAcceptable` says whether an entry makes a load needless.
    ///
    /// An update that `isRepeated` after a timeout may find the lease that it has taken itself. A lease that `isAbandoned` is
    /// taken over at once.
    package mutating func receive(
        _ answer: CacheAnswer, isRepeated: Bool = false, at wall: WallTime,
        isAbandoned: (FoundEntry) -> Bool = { _ in false }, accepting isAcceptable: (FoundEntry) -> Bool
    ) -> Step {
        guard case .updated(let result) = answer else {
            if case .failed(let failure) = answer { return .failed(failure) }
            preconditionFailure("a claim was answered with \(answer)")
        }
        guard result.collection == nil else { return .failed(.notAString) }
        if let version = result.version { return .granted(lease(as: version)) }
        if let entry = result.previous {
            if isRepeated, let lease = lease(shownBy: entry) { return .granted(lease) }
            if isAcceptable(entry) { return .found(entry) }
            if let rest = Self.remainingLease(of: entry, at: wall, among: replica.ownership),
                !isAbandoned(entry), !PlantedDefect.sharedLease.isPlanted
            {
                return .busy(for: min(rest, Self.longestWait))
            }
        }
        guard attemptCount < Self.maximumAttemptCount else { return .busy(for: .milliseconds(10)) }
        return claim(over: result.previous, at: wall)
    }

    /// The lease of the latest attempt, if `entry` shows that it was granted.
    package func lease(shownBy entry: FoundEntry) -> Lease? {
        sent != nil && entry.label == sent?.bytes ? lease(as: entry.version) : nil
    }

    private func lease(as version: Version) -> Lease {
        let stored = FoundEntry(value: [], version: version, expiry: nil, label: sent?.bytes)
        return Lease(
            of: key, storedAs: stored, label: label, replaced: replaced, failureCount: failureCount,
            at: replica)
    }

    private mutating func claim(over entry: FoundEntry?, at wall: WallTime) -> Step {
        let ownership = replica.ownership
        guard let index = ownership.localIndex else { return .failed(.notReady) }
        attemptCount += 1
        replaced = entry.flatMap { $0.standing(at: wall).hasValue && $0.basis >= floor ? $0 : nil }
        // A value that stays keeps its basis, or an invalidation that is under way would miss it.
        var leased = replaced?.parsedLabel ?? label
        let (holder, end) = (OriginTag(of: ownership.table.members[Int(index)].id), wall + duration)
        failureCount = entry?.failedLoads?.count ?? 0
        let isTakeover = keepsToken && entry?.heldLease != nil
        if var mark = (isTakeover ? entry : marksItem ? replaced : nil)?.itemMark {
            mark.lease = ItemMark.Lease(holder: holder, end: end)
            if isTakeover, failureCount > 0, case .stale = entry?.standing(at: wall) { mark.isStale = true }
            leased.mark = .item(mark)
        } else {
            leased.mark = .lease(holder: holder, end: end)
        }
        sent = leased
        var update = EntryUpdate(
            leasing: key, if: entry.map { .ifVersion($0.version) } ?? .ifAbsent, replaced, behind: leased)
        update.reportsPrevious = true
        return .send(update)
    }

    /// The remaining time of the lease on `entry`; `nil` when no member holds one.
    package static func remainingLease(of entry: FoundEntry, at wall: WallTime, among ownership: Ownership)
        -> Duration?
    {
        guard let lease = entry.heldLease, FailedLoads(lease) == nil else { return nil }
        var end = lease.end
        if ownership.member(withOrigin: lease.holder) == nil {
            end = min(end, entry.version.timestamp.wall + Self.joiningTime)
        }
        return wall < end ? end.elapsed(since: wall) : nil
    }
}

extension FoundEntry {
    /// The state of an entry as a loader sees it.
    package enum Standing: Hashable, Sendable {
        case fresh
        /// The value expired this long ago, and is within its stale window.
        case stale(for: Duration)
        /// The entry is a cached absence that has not ended yet.
        case absent
        /// The entry is a cached absence that has ended; only callers that waited for that load accept it.
        case wasAbsent
        /// The entry has neither a usable value nor a cached absence.
        case nothing

        package var hasValue: Bool {
            switch self {
            case .fresh, .stale: true
            case .absent, .wasAbsent, .nothing: false
            }
        }
    }

    /// When the value was current; unlike the version, a lease does not change it.
    package var basis: HybridTimestamp { parsedLabel?.basis ?? version.timestamp }

    package func standing(at wall: WallTime) -> Standing {
        guard let expiry, expiry <= wall else { return .fresh }
        guard let label = parsedLabel else { return .nothing }
        if case .absence(let end) = label.mark { return wall < end ? .absent : .wasAbsent }
        let age = wall.elapsed(since: expiry)
        return expiry != EntryLabel.voidExpiry && age < label.staleWindow ? .stale(for: age) : .nothing
    }
}
