import GridCollections
import GridDeterminism
import GridIdentity
import GridLink
import GridReplication
import GridWire

/// A member that passes a batch of entries or of messages on to one that the sender does not reach, and keeps nothing.
///
/// Such a batch begins with the identities of its source and its target.
struct Intermediary {
    let replica: Replica
    let timeout: Duration

    /// The first suitable member other than the target; each `attempt` begins with another one.
    static func choose(
        for target: Outbox, attempt: Int, in ownership: Ownership, where isSuitable: (Outbox) -> Bool
    )
        -> NodeAddress?
    {
        let others = ownership.outboxes.compactMap { $0?.address == target.address ? nil : $0 }
        for offset in others.indices {
            let other = others[(Int(target.number) + attempt + offset) % others.count]
            if isSuitable(other) { return other.address }
        }
        return nil
    }

    /// Sends the rest of a message to its target unchanged; returns `false` if the source has to be told that it is unreachable.
    func passOn(
        _ message: PeerMessage, _ reader: inout WireReader, from source: NodeID, to target: NodeID,
        for purpose: PeerRequest.Purpose, over rpc: inout PeerRPC, at now: Moment
    ) throws(WireError) -> Bool {
        // Only the source itself is helped, so nothing is passed on twice.
        guard rpc.links.peer(of: message.link) == source,
            let address = replica.ownership.outbox(of: target)?.address,
            !rpc.isSilent(address, at: now)
        else { return false }
        let batch = [UInt8](copying: try reader.readBytes(reader.remainingByteCount))
        let request = rpc.ask(address, kind: message.kind, purpose: purpose, at: now) {
            $0.write(source)
            $0.write(target)
            $0.writeBytes(batch.span)
        }
        if let request { rpc.set(.request(request), at: now.instant + timeout) }
        return request != nil
    }
}
