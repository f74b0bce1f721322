import GridDeterminism
import GridIdentity
import GridLink
import GridReplication
import GridStore
import GridVersioning
import GridWire

/// Batches of other members.
extension DataPlane {
    /// Takes a batch that came on `link`; `sender` accepted or held its entries.
    mutating func receiveBatch(
        _ reader: inout WireReader, _ header: DataHeader, from sender: NodeID?, isClockAcceptable: Bool,
        on link: LinkID, at now: Moment, into effects: inout DataPlaneEffects
    ) throws(WireError) {
        // As published: a plane that has not been told yet would pass entries on to those who were owners.
        let relay = Relay(from: sender, placedBy: try reader.readUInt64(), replica.ownership)
        var relayed: [Outbox] = []
        var receipt = isClockAcceptable ? ReplicationReceipt.merged : .clockTooFarAhead
        var isOwner = true

        let (replica, relayLimit) = (replica, configuration.writeTimeout)
        let (marks, byteCount) = (try reader.readMarks(), reader.remainingByteCount)
        let slots = try reader.readBatch { key, metadata, stored in
            guard isClockAcceptable else { return }
            if replica.kinship.isOld(metadata.version, at: now.wall), !replica.kinship.trusts(marks) {
                receipt = .tooOld
                return
            }
            let slot = KeySlot(of: key)
            if !replica.countsAsOwner(of: slot) { isOwner = false }
            if relay.comesFromLeftover(metadata.version, in: slot), replica.primacy.confirmed.contains(slot) {
                // The next change of the key has to reach that copy, too.
                replica.primacy.doubt(slot, at: replica.clock.latest)
            }
            let isRelayed = relay.isNeeded(for: slot)

            let held = isRelayed ? replica.store.metadata(forKey: key, in: slot)?.version : nil
            let outcome = replica.merge(key: key, metadata: metadata, stored: stored, at: now.wall)
            if outcome.rawValue > receipt.rawValue { receipt = outcome }
            if outcome == .merged {
                relayed += replica.tellCopyHolders(ofKey: key, version: metadata.version)
            }
            guard outcome == .merged, isRelayed else { return }
            if !replica.owns(slot) { replica.noteStray(in: slot) }
            // What is not kept would be news every time that it comes by, so only its age ends its way.
            let isKept = replica.store.metadata(forKey: key, in: slot) != nil
            guard isKept || now.wall < metadata.version.timestamp.wall + relayLimit else { return }
            relayed += relay.passOn(
                key, metadata, stored, isNews: held.map { $0 < metadata.version } ?? true)
        }
        effects.wokenOutboxes += relayed

        let pause = heed(try reader.readBatchRemarks(batchByteCount: byteCount), at: now.instant)
        if receipt.isForNow {
            replica.refusedBatch(at: now.instant)
        } else {
            replica.receivedWhole(slots, at: now.instant)
        }
        answerBatch(receipt, isOwner: isOwner, pause: pause, to: header.request, on: link, at: now)
    }

    /// Tells the sender of a batch what has become of it, and after how long further slots are wanted.
    mutating func answerBatch(
        _ receipt: ReplicationReceipt, isOwner: Bool = true, pause: Duration = .zero, to request: UInt64,
        on link: LinkID, at now: Moment
    ) {
        rpc.reply(kind: DataKind.replicated, to: request, on: link, at: now) {
            $0.write(receipt.rawValue)
            $0.write(ownerMark: isOwner)
            $0.write(pause: pause)
        }
    }

    /// Does what the sender of a batch remarks; returns how long it is to wait before it sends further slots.
    private mutating func heed(_ remarks: BatchRemarks, at now: Instant) -> Duration {
        replica.ownership.markUrgent(remarks.gaps)
        guard remarks.slotByteCount > 0 else { return .zero }
        return pulledBytes.pause(afterSpending: remarks.slotByteCount, at: now) ?? .zero
    }
}
