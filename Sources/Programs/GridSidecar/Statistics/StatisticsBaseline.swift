private import GridCollections
import GridMonitoring
import GridStore

/// The counts at the last `CONFIG RESETSTAT`, which are subtracted from what clients see.
///
/// The counters themselves go on, because metrics never go backwards.
final class StatisticsBaseline: Sendable {
    private let counts = Locked((server: ServerStatistics(), store: StoreStatistics()))

    func set(_ server: ServerStatistics, _ store: StoreStatistics) {
        counts.withLock { $0 = (server, store) }
    }

    func subtract(from server: inout ServerStatistics, _ store: inout StoreStatistics) {
        let (oldServer, oldStore) = counts.withLock { $0 }
        server.acceptedClientCount.drop(oldServer.acceptedClientCount)
        server.rejectedClientCount.drop(oldServer.rejectedClientCount)
        server.commandCount.drop(oldServer.commandCount)
        server.receivedByteCount.drop(oldServer.receivedByteCount)
        server.sentByteCount.drop(oldServer.sentByteCount)
        store.hitCount.drop(oldStore.hitCount)
        store.missCount.drop(oldStore.missCount)
        store.evictionCount.drop(oldStore.evictionCount)
        store.expirationCount.drop(oldStore.expirationCount)
    }
}

extension UInt64 {
    /// Subtracts a baseline, clamping at zero because a thread may read a slightly stale counter.
    fileprivate mutating func drop(_ count: UInt64) { self -= Swift.min(self, count) }
}
