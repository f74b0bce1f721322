package import GridIdentity
import GridReplication

/// The members that a published message is for.
package enum Recipients: Hashable, Sendable {
    /// Another member, and the ``GridReplication/NumberedMessage/reportNumber`` for it.
    package struct Peer: Hashable, Sendable {
        package let id: NodeID
        package let reportNumber: UInt64

        /// Without a `reportNumber`, it is unknown whether the member has a subscriber.
        package init(_ id: NodeID, reportNumber: UInt64 = NumberedMessage.anyReport) {
            (self.id, self.reportNumber) = (id, reportNumber)
        }
    }

    /// This node, and every member that is in its placement when the message is sent.
    case everybody
    /// These peers, and this node unless `localReportNumber` is `nil`.
    case listed([Peer], localReportNumber: UInt64?)

    func includesAny(of members: [NodeID]) -> Bool {
        guard case .listed(let peers, _) = self else { return !members.isEmpty }
        return peers.contains { members.contains($0.id) }
    }
}
