import Synchronization

/// What a replica has done since the node started.
package struct ReplicaStatistics: Hashable, Sendable {
    /// Writes that this node stamped.
    package var acceptedWriteCount: UInt64 = 0
    /// Entries of peers that were newer than what was held.
    package var appliedEntryCount: UInt64 = 0
    /// Entries of peers that were not newer.
    package var supersededEntryCount: UInt64 = 0
    /// Entries of peers that the store refused.
    package var refusedEntryCount: UInt64 = 0
    /// Stamps that were too far ahead of the wall clock.
    package var refusedStampCount: UInt64 = 0
    /// Copies that an owner misses because its outbox was full of entries that this node does not own.
    package var abandonedCopyCount: UInt64 = 0
    /// Writes whose answers were held back, because an owner was far behind.
    package var slowedWriteCount: UInt64 = 0
    /// Entries that one of two owners lacked or held an older version of, as this node found; hand-overs to new owners do not count.
    package var repairedEntryCount: UInt64 = 0

    package init() {}
}

/// The counters behind ``ReplicaStatistics``, shared by all threads.
final class ReplicaCounters: Sendable {
    enum Event {
        case accepted
        case applied
        case superseded
        case entryRefused
        case clockRefused
        case copyAbandoned
        case writeSlowed
        case repaired(entryCount: Int)
    }

    private let accepted = Atomic<UInt64>(0)
    private let applied = Atomic<UInt64>(0)
    private let superseded = Atomic<UInt64>(0)
    private let entryRefused = Atomic<UInt64>(0)
    private let clockRefused = Atomic<UInt64>(0)
    private let copyAbandoned = Atomic<UInt64>(0)
    private let writeSlowed = Atomic<UInt64>(0)
    private let repaired = Atomic<UInt64>(0)

    @inline(__always)
    func count(_ event: Event) {
        switch event {
        case .accepted: accepted.wrappingAdd(1, ordering: .relaxed)
        case .applied: applied.wrappingAdd(1, ordering: .relaxed)
        case .superseded: superseded.wrappingAdd(1, ordering: .relaxed)
        case .entryRefused: entryRefused.wrappingAdd(1, ordering: .relaxed)
        case .clockRefused: clockRefused.wrappingAdd(1, ordering: .relaxed)
        case .copyAbandoned: copyAbandoned.wrappingAdd(1, ordering: .relaxed)
        case .writeSlowed: writeSlowed.wrappingAdd(1, ordering: .relaxed)
        case .repaired(let entryCount): repaired.wrappingAdd(UInt64(entryCount), ordering: .relaxed)
        }
    }

    var statistics: ReplicaStatistics {
        var statistics = ReplicaStatistics()
        statistics.acceptedWriteCount = accepted.load(ordering: .relaxed)
        statistics.appliedEntryCount = applied.load(ordering: .relaxed)
        statistics.supersededEntryCount = superseded.load(ordering: .relaxed)
        statistics.refusedEntryCount = entryRefused.load(ordering: .relaxed)
        statistics.refusedStampCount = clockRefused.load(ordering: .relaxed)
        statistics.abandonedCopyCount = copyAbandoned.load(ordering: .relaxed)
        statistics.slowedWriteCount = writeSlowed.load(ordering: .relaxed)
        statistics.repairedEntryCount = repaired.load(ordering: .relaxed)
        return statistics
    }
}
