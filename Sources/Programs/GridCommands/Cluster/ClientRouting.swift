private import GridCollections
package import GridIdentity

/// The state by which a node directs cluster and Sentinel clients to other nodes; any thread may use it.
package final class ClientRouting: Sendable {
    /// The node is about to leave, and redirects cluster clients.
    package struct Drain: Sendable {
        /// The slots that this node has been the master of.
        let slots: SlotSet
        /// The node that serves a slot instead; `nil` if no other node stays.
        let master: @Sendable (KeySlot) -> NodeAddress?

        package init(of slots: SlotSet, master: @escaping @Sendable (KeySlot) -> NodeAddress?) {
            (self.slots, self.master) = (slots, master)
        }
    }

    private struct State {
        var drain: Drain?
        var sentinelView: (@Sendable (_ host: String) -> SentinelView?)?
    }

    private let supervision: Supervision
    private let state = Locked(State())

    init(_ supervision: Supervision) { self.supervision = supervision }

    package func begin(_ drain: Drain) {
        state.withLock { $0.drain = drain }
        supervision[.drain] = true
    }

    var drain: Drain? { supervision[.drain] ? state.withLock { $0.drain } : nil }

    package func answerSentinelClients(with view: @escaping @Sendable (_ host: String) -> SentinelView?) {
        state.withLock { $0.sentinelView = view }
    }

    func sentinelView(for host: String) -> SentinelView? { state.withLock { $0.sentinelView }?(host) }
}
