import GridCollections
import GridDeterminism
import GridIdentity
import GridLink
import GridReplication
import GridWire

/// Batches for an owner that the sender does not reach: another member passes them on, and the owner's answer back.
///
/// The member in between keeps nothing. So the sender remembers each batch until the owner has confirmed it, whichever way
/// it took.
extension DataPlane {
    /// A member that may reach the owner behind an outbox; each `attempt` begins with another one.
    func intermediary(to outbox: Outbox, attempt: Int, at now: Instant) -> NodeAddress? {
        let ownership = replica.ownership
        let local = ownership.localIndex.map { Int($0) }
        let count = ownership.addresses.count
        let candidates = (0..<count).lazy.map { (Int(outbox.number) + attempt + $0) % count }
        let index = candidates.first { index in
            let address = ownership.addresses[index]
            return index != local && address != outbox.address && links.canSend(to: address, at: now)
        }
        return index.map { ownership.addresses[$0] }
    }

    /// Takes a batch that another member sent through this node or has sent through a third one.
    mutating func receiveIndirectBatch(
        _ reader: inout WireReader, _ header: DataHeader, isClockAcceptable: Bool, on link: LinkID,
        at now: Moment, into effects: inout DataPlaneEffects
    ) throws(WireError) {
        let (source, target) = (try reader.readNodeID(), try reader.readNodeID())
        guard target != links.local.node else {
            return try receiveBatch(
                &reader, header, from: source, isClockAcceptable: isClockAcceptable, on: link, at: now,
                into: &effects)
        }
        let batch = [UInt8](copying: try reader.readBytes(reader.remainingByteCount))
        // Only the source itself is helped, so nothing is passed on twice.
        guard isClockAcceptable, links.peer(of: link) == source, let outbox = outbox(of: target),
            passOn(
                batch, from: source, to: outbox, .indirectBatch(link, request: header.request), at: now,
                into: &effects)
        else {
            let receipt = isClockAcceptable ? ReplicationReceipt.unreachable : .clockTooFarAhead
            return answerBatch(receipt, to: header.request, on: link, at: now)
        }
    }

    private mutating func passOn(
        _ batch: [UInt8], from source: NodeID, to outbox: Outbox, _ purpose: PeerRequest.Purpose,
        at now: Moment,
        into effects: inout DataPlaneEffects
    ) -> Bool {
        let request = rpc.ask(
            outbox.address, kind: DataKind.replicateIndirectly, purpose: purpose, at: now, into: &effects
        ) {
            $0.write(source)
            $0.write(outbox.peer)
            $0.writeBytes(batch.span)
        }
        guard let request else { return false }
        deadlines.add(.request(request), at: now.instant + configuration.batchTimeout)
        rpc.statistics.indirectBatchCount += 1
        return true
    }

}
