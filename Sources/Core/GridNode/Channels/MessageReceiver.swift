import GridCollections
import GridDeterminism
import GridIdentity
import GridLink
import GridReplication
import GridWire

/// Takes the messages of other members, and passes on those for a member that their sender does not reach.
struct MessageReceiver {
    let replica: Replica
    let configuration: DataPlaneConfiguration

    /// Serves a frame of the kind ``GridReplication/DataKind/messages``.
    func serve(_ message: PeerMessage, _ reader: inout WireReader, over rpc: inout PeerRPC, at now: Moment)
        throws(WireError)
    {
        let (source, target) = (try reader.readNodeID(), try reader.readNodeID())
        guard !replica.forgotten.contains(source) else { return }
        let (request, link) = (message.header.request, message.link)
        // Compare by name, because a node that rejoins takes a new epoch.
        guard !target.hasSameName(as: rpc.links.local.node) else {
            let batch = try MessageBatch.read(from: &reader)
            replica.inbox.deliver(batch.messages, of: batch.stream)
            let counted = batch.report.flatMap(replica.clients.take)
            let receipt = MessageReceipt(
                hasSubscribers: replica.inbox.hasSubscribers,
                counted: counted.map { MessagePosition(stream: replica.publications.stream, number: $0) })
            return Self.answer(request, on: link, with: receipt, over: &rpc, at: now)
        }
        let isPassedOn = try Intermediary(replica: replica, timeout: configuration.batchTimeout).passOn(
            message, &reader, from: source, to: target, for: .indirectMessages(link, request: request),
            over: &rpc, at: now)
        if !isPassedOn { Self.answer(request, on: link, with: .unreachable, over: &rpc, at: now) }
    }

    /// Tells the sender of a batch what has become of it, here or at the member that it was passed on to.
    static func answer(
        _ request: UInt64, on link: LinkID, with receipt: MessageReceipt, over rpc: inout PeerRPC,
        at now: Moment
    ) {
        rpc.reply(kind: DataKind.messageReceipt, to: request, on: link, at: now) { $0.write(receipt) }
    }
}
