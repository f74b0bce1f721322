import GridCollections
import GridVersioning

/// Tracks the writes that one owner missed because its outbox was full, while other owners received them.
///
/// The owner must get them from the other owners. So once those have them, the owners compare their replicas as they do after a
/// change of ownership.
final class RefusedCopies: Sendable {
    private struct State {
        /// The timestamp of the latest such write that may not have reached the other owners.
        var latest: HybridTimestamp?
        var arrival = HybridTimestamp.zero
    }

    private let state = Locked(State())

    func note(_ version: Version) {
        state.withLock { $0.latest = max($0.latest ?? .zero, version.timestamp) }
    }

    /// The time by which the other owners had all such writes, or `nil` while some are in transit.
    ///
    /// `isDelivered` tells whether every outbox has delivered the writes up to a stamp.
    func arrival(at now: HybridTimestamp, _ isDelivered: (HybridTimestamp) -> Bool) -> HybridTimestamp? {
        let (pending, arrival) = state.withLock { ($0.latest, $0.arrival) }
        guard let latest = pending else { return arrival }
        guard isDelivered(latest) else { return nil }
        return state.withLock { state in
            guard state.latest == latest else { return nil }
            state.latest = nil
            state.arrival = now
            return now
        }
    }
}
