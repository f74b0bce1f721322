private import GridCollections
package import GridIdentity
import GridNode

/// The state by which a node directs cluster and Sentinel clients to other nodes; any thread may use it.
package final class ClientRouting: Sendable {
    /// The node is drained or about to leave, and redirects cluster clients.
    package struct Drain: Sendable {
        /// The slots that this node has been the master of.
        let slots: SlotSet
        /// The node that serves a slot instead; `nil` if no other node stays.
        let master: @Sendable (KeySlot) -> NodeAddress?
        /// Different for each drain of a process.
        fileprivate(set) var number = 0

        package init(of slots: SlotSet, master: @escaping @Sendable (KeySlot) -> NodeAddress?) {
            (self.slots, self.master) = (slots, master)
        }
    }

    private struct State {
        var drain: Drain?
        var sentinelView: (@Sendable (_ host: String) -> SentinelView?)?
        var master: (@Sendable (ClientConnection) -> NodeAddress?)?
        var drainCount = 0
    }

    private let supervision: Supervision
    private let state = Locked(State())

    init(_ supervision: Supervision) { self.supervision = supervision }

    package func begin(_ drain: Drain) {
        state.withLock {
            $0.drainCount += 1
            $0.drain = drain
            $0.drain?.number = $0.drainCount
        }
        supervision[.drain] = true
    }

    package func endDrain() { supervision[.drain] = false }

    var drain: Drain? { supervision[.drain] ? state.withLock { $0.drain } : nil }

    /// `master` returns the master of a Sentinel client towards which this node is a replica, and `nil` for any other client.
    package func answerSentinelClients(
        with view: @escaping @Sendable (_ host: String) -> SentinelView?,
        master: @escaping @Sendable (ClientConnection) -> NodeAddress?
    ) {
        state.withLock { ($0.sentinelView, $0.master) = (view, master) }
    }

    func sentinelView(for host: String) -> SentinelView? { state.withLock { $0.sentinelView }?(host) }

    fileprivate func master(of client: ClientConnection) -> NodeAddress? {
        state.withLock { $0.master }?(client)
    }
}

extension ClientState {
    /// The master whose replica the node claims to be towards this client; `nil` if it calls itself the master.
    var reportedMaster: NodeAddress? {
        configuration.isReplicaPort
            ? facilities.replica?.clients.address : facilities.routing.master(of: connection)
    }
}
