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
    /// Entries that this node found missing or outdated at one of two owners; handoffs to new owners do not count.
    package var repairedEntryCount: UInt64 = 0

    package init() {}
}

/// The counters behind ``ReplicaStatistics``, shared by all threads.
final class ReplicaCounters: Sendable {
    enum Event: Int {
        case accepted, applied, superseded, entryRefused, clockRefused, copyAbandoned, writeSlowed, repaired
    }

    /// One counter for each `Event`.
    private let counts = InlineArray<8, Atomic<UInt64>> { _ in Atomic(0) }

    @inline(__always)
    func count(_ event: Event, times: Int = 1) {
        counts[event.rawValue].wrappingAdd(UInt64(times), ordering: .relaxed)
    }

    private subscript(event: Event) -> UInt64 { counts[event.rawValue].load(ordering: .relaxed) }

    var statistics: ReplicaStatistics {
        var statistics = ReplicaStatistics()
        statistics.acceptedWriteCount = self[.accepted]
        statistics.appliedEntryCount = self[.applied]
        statistics.supersededEntryCount = self[.superseded]
        statistics.refusedEntryCount = self[.entryRefused]
        statistics.refusedStampCount = self[.clockRefused]
        statistics.abandonedCopyCount = self[.copyAbandoned]
        statistics.slowedWriteCount = self[.writeSlowed]
        statistics.repairedEntryCount = self[.repaired]
        return statistics
    }
}
