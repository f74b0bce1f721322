import GridCollections
import GridDeterminism
import Synchronization

/// Which clients track which keys, indexed by the hash of the key's name; thread-safe.
final class TrackingTable: Sendable {
    struct Registration: Sendable {
        let tracker: Tracker
        /// The name under which the cluster stores the key, which includes its database.
        let name: [UInt8]
        /// When the key is invalidated even if it has not changed.
        var endsAt: WallTime?
        /// Whether the registration is for a `BCAST` client, which needs one only for a key that other nodes own.
        var isOfPrefix = false
    }

    private typealias Segment = [UInt64: [Registration]]

    /// The hard limit on tracked keys, whatever `maximumKeyCount` is.
    static let capacity = 131_072

    private let segments = InlineArray<16, Locked<Segment>> { _ in Locked([:]) }
    private let count = Atomic(0)
    private let limit = Atomic(TrackingTable.capacity)

    /// The value of `tracking-table-max-keys`; 0 means ``capacity``.
    var maximumKeyCount: Int {
        get { limit.load(ordering: .relaxed) }
        set { limit.store(newValue, ordering: .relaxed) }
    }

    private var freeCount: Int {
        (maximumKeyCount == 0 ? Self.capacity : min(maximumKeyCount, Self.capacity))
            - count.load(ordering: .relaxed)
    }

    /// Returns `false` when there is no room.
    func insert(_ registration: Registration, for hash: UInt64) -> Bool {
        withSegment(of: hash) { segment in
            let known = segment[hash] ?? []
            if known.contains(where: { $0.tracker === registration.tracker && $0.name == registration.name })
            {
                return true
            }
            guard !known.isEmpty || freeCount > 0 else { return false }
            segment[hash] = known + [registration]
            return true
        }
    }

    func contains(_ hash: UInt64) -> Bool {
        count.load(ordering: .relaxed) > 0 && withSegment(of: hash) { $0[hash] != nil }
    }

    /// Makes the registrations of a key end no later than `expiry`.
    func shorten(_ hash: UInt64, until expiry: WallTime) {
        withSegment(of: hash) { segment in
            segment[hash] = segment[hash]?.map { registration in
                var registration = registration
                registration.endsAt = min(registration.endsAt ?? expiry, expiry)
                return registration
            }
        }
    }

    func removeAll(for hash: UInt64) -> [Registration] {
        withSegment(of: hash) { $0.removeValue(forKey: hash) } ?? []
    }

    func removeAll() {
        for index in segments.indices { withSegment(of: UInt64(index)) { $0.removeAll() } }
    }

    /// Removes and returns the registrations whose time or tracker has ended, and those of keys above the limit.
    func removeEnded(at now: WallTime) -> [Registration] {
        func hasEnded(_ registration: Registration) -> Bool {
            !registration.tracker.isActive || registration.endsAt.map { $0 <= now } ?? false
        }
        var removed: [Registration] = []
        for index in segments.indices {
            withSegment(of: UInt64(index)) { segment in
                for (hash, registrations) in segment where registrations.contains(where: hasEnded) {
                    let kept = registrations.filter { !hasEnded($0) }
                    removed += registrations.filter(hasEnded)
                    segment[hash] = kept.isEmpty ? nil : kept
                }
            }
        }
        for index in segments.indices where freeCount < 0 {
            withSegment(of: UInt64(index)) { segment in
                for hash in Array(segment.keys.prefix(max(0, -freeCount))) {
                    removed += segment.removeValue(forKey: hash) ?? []
                }
            }
        }
        return removed
    }

    /// The keys that clients have read, and how many clients keep each, added up.
    var statistics: TrackingStatistics {
        var statistics = TrackingStatistics()
        for index in segments.indices {
            segments[index].withLock { segment in
                for registrations in segment.values {
                    let count = registrations.count { $0.tracker.isActive && !$0.isOfPrefix }
                    statistics.keyCount += min(count, 1)
                    statistics.registrationCount += count
                }
            }
        }
        return statistics
    }

    private func withSegment<Result: Sendable>(of hash: UInt64, _ body: (inout Segment) -> Result) -> Result {
        segments[Int(hash % UInt64(segments.count))].withLock { segment in
            let former = segment.count
            let result = body(&segment)
            if segment.count != former { count.add(segment.count - former, ordering: .relaxed) }
            return result
        }
    }
}

/// The figures that `INFO` reports about client tracking.
struct TrackingStatistics: Hashable, Sendable {
    var clientCount = 0
    var keyCount = 0
    var registrationCount = 0
    var prefixCount = 0
}
