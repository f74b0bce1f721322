import GridCollections
import GridVersioning

/// Writes that one owner does not get from this node, because its outbox was full, while other owners took them.
///
/// The owner gets them from those, once they have them: they have to compare their copies as after a change of ownership.
final class RefusedCopies: Sendable {
    private struct State {
        /// The latest of them that may not have reached the other owners.
        var latest: HybridTimestamp?
        var arrival = HybridTimestamp.zero
    }

    private let state = Locked(State())

    func note(_ version: Version) {
        state.withLock { $0.latest = max($0.latest ?? .zero, version.timestamp) }
    }

    /// When the other owners had all of them, or `nil` while they are on their way.
    ///
    /// `isDelivered` tells whether every outbox has delivered the writes up to a stamp.
    func arrival(at now: HybridTimestamp, _ isDelivered: (HybridTimestamp) -> Bool) -> HybridTimestamp? {
        let latest = state.withLock { $0.latest }
        guard let latest else { return state.withLock { $0.arrival } }
        guard isDelivered(latest) else { return nil }
        return state.withLock { state in
            guard state.latest == latest else { return nil }
            state.latest = nil
            state.arrival = now
            return now
        }
    }
}
