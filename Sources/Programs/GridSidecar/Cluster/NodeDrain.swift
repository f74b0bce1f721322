import GridCollections
import GridCommands
import GridIdentity

/// Sends the clients of Sentinel and of Redis Cluster to other nodes, for an operator or because this node stops; thread-safe.
///
/// The other members learn of a drain first, so that a client which asks them is not sent back.
final class NodeDrain: Sendable {
    private struct State {
        var isDrained = false
        var isStopping = false
        /// The slots that this node was the master of before it left the slot map.
        var slots: SlotSet?
    }

    private let handover: Handover
    /// `nil` unless the node serves cluster clients.
    private let directory: ClusterDirectory?
    private let routing: ClientRouting
    private let state = Locked(State())

    init(_ handover: Handover, _ directory: ClusterDirectory?, _ routing: ClientRouting) {
        (self.handover, self.directory, self.routing) = (handover, directory, routing)
    }

    func setDrained(_ isDrained: Bool) { change({ $0.isDrained = isDrained }) {} }

    /// `completion` runs on any thread, when the Sentinels and the slot maps name other nodes.
    func beginStopping(_ completion: @escaping @Sendable () -> Void) {
        change({ $0.isStopping = true }, completion)
    }

    private func change(_ change: (inout State) -> Void, _ completion: @escaping @Sendable () -> Void) {
        let slots = directory?.topology?.localSlots
        state.withLock { state in
            if !state.isDrained, !state.isStopping, slots?.isEmpty == false { state.slots = slots }
            change(&state)
        }
        let isDraining: @Sendable () -> Bool = { [self] in state.withLock { $0.isDrained || $0.isStopping } }
        handover.setDraining(isDraining) { [self] in
            redirect()
            completion()
        }
    }

    private func redirect() {
        let state = state.withLock { $0 }
        guard state.isDrained || state.isStopping, directory?.topology != nil else {
            return routing.endDrain()
        }
        // Without slots, only a connection that is known to be a cluster client's gets `MOVED`. An operator drains a node so
        // that plain clients see no error.
        let slots = state.isStopping ? state.slots : nil
        routing.begin(
            ClientRouting.Drain(of: slots ?? SlotSet()) { [weak directory] in directory?.successor(for: $0) })
    }
}
