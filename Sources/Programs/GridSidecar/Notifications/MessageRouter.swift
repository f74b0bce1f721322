import GridCollections
import GridCommands
import GridDeterminism
import GridDriver
import GridIdentity
import GridNode
import GridPlacement
import GridReplication
import GridRuntime

/// Counts the subscribers of a message, and publishes it to the members that have any; thread-safe.
///
/// One lock covers both steps. So after a subscription has ceased to be counted, ``lastCounted(for:)`` includes every message
/// that it was counted for.
final class MessageRouter: Sendable {
    private struct State {
        /// The number of the last message for which subscribers of this node, or of another member, were counted.
        var lastLocal: UInt64 = 0
        var lastRemote: [NodeID: UInt64] = [:]
        /// The peers whose subscribers are not known, as of an ownership and a ``PeerReports/revision``.
        var unreported: (peers: [NodeID], ownership: Ownership, revision: UInt64)?
    }

    /// For so long after a stall or a change of members, a peer may have confirmed subscriptions that it has yet to report.
    private static let doubtTime = Duration.seconds(2)

    private let replica: Replica
    private let hub: ChannelHub
    private let reports: PeerReports
    // A weak reference to the driver, because the node's observers retain the router.
    private let node: @Sendable () -> NodeDriver?
    private let state = Locked(State())

    init(of node: NodeDriver, _ hub: ChannelHub, _ reports: PeerReports) {
        (replica, self.hub, self.reports) = (node.replica, hub, reports)
        self.node = { [weak node] in node }
    }

    /// Publishes a message to all its subscribers, or only to those at `member`.
    ///
    /// - Returns: how many there are, and their members; `nil` for those if the message was not needed.
    func publish(_ message: ChannelMessage, to member: NodeID? = nil, isPaced: Bool)
        -> (receiverCount: Int, recipients: Recipients?)
    {
        let topic = Topic(of: message)
        return state.withLock { state in
            let (local, remote) = (hub.countReceivers(of: topic), reports.countReceivers(of: topic))
            // Compare by name, because a node that rejoins takes a new epoch.
            let isLocal = local.count > 0 && member?.hasSameName(as: replica.node) ?? true
            let counted = remote.peers.filter { member == nil || $0.id == member }
            guard
                let recipients = recipients(
                    counted, isLocal ? local.version : nil, only: member, &state)
            else { return (0, nil) }
            if let number = node()?.publish(message, for: recipients, isPaced: isPaced) {
                if isLocal { state.lastLocal = number }
                for peer in counted { state.lastRemote[peer.id] = number }
            }
            return (local.count + remote.count, recipients)
        }
    }

    /// The number of the last message that may be under way for subscribers at `member`, or at this node if that is `nil`.
    func lastCounted(for member: NodeID?) -> UInt64 {
        state.withLock { state in
            let number = member.map { state.lastRemote[$0] ?? 0 } ?? state.lastLocal
            // A message that was dropped never arrives.
            return replica.publications.hasSent(through: number) ? 0 : number
        }
    }

    private func recipients(
        _ counted: [Recipients.Peer], _ localVersion: UInt64?, only member: NodeID?, _ state: inout State
    ) -> Recipients? {
        let ownership = replica.ownership
        guard member != nil || replica.hasPlacedAllMembers else { return .everybody }
        let now = Moment(instant: SystemClock().monotonic, wall: replica.wall)
        let isInDoubt = replica.wasOutOfTouch(within: Self.doubtTime, before: now)
        let unknown = (isInDoubt ? ownership.peers : unreported(under: ownership, &state))
            .filter { member == nil || $0 == member }
        let peers =
            unknown.isEmpty
            ? counted
            : counted + Set(unknown).subtracting(counted.map(\.id)).map { Recipients.Peer($0) }
        return peers.isEmpty && localVersion == nil ? nil : .listed(peers, localReportNumber: localVersion)
    }

    private func unreported(under ownership: Ownership, _ state: inout State) -> [NodeID] {
        let revision = reports.revision
        if let known = state.unreported, known.ownership === ownership, known.revision == revision {
            return known.peers
        }
        let peers = Set(ownership.peers)
        state.lastRemote = state.lastRemote.filter { peers.contains($0.key) }
        let unreported = Array(peers.subtracting(reports.completeMembers))
        state.unreported = (unreported, ownership, revision)
        return unreported
    }
}
