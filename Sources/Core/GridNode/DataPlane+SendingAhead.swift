import GridDeterminism
import GridLink
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
import GridWire

/// What this node wrote a moment ago goes ahead of an update that another owner decides.
extension DataPlane {
    /// Sends an entry that a decision is about to the owner who makes it, unless he has it for certain.
    ///
    /// Without this, whoever stores a number here and adds to it at once could have it added to nothing, because the number
    /// still waits for company in an outbox. A connection carries messages in order, so the entry arrives first.
    mutating func sendAhead(
        _ key: [UInt8], of operation: Operation, to node: UInt16, at now: Moment,
        into effects: inout DataPlaneEffects
    ) {
        guard let outbox = operation.ownership.outboxes[Int(node)],
            let held = replica.store.metadata(forKey: key.span, in: operation.slot),
            held.version.origin == replica.origin,
            now.wall < held.version.timestamp.wall + configuration.batchTimeout,
            outbox.isSending(key),
            case .held(let form) = replica.answer(forKey: key.span, in: operation.slot)
        else { return }
        // Nobody waits for the confirmation: the outbox sends the entry once more.
        tell(outbox.address, kind: DataKind.replicate, at: now, into: &effects) {
            $0.write(operation.ownership.table.fingerprint)
            $0.write(marks: [])
            $0.writeBatch(ofKey: key.span, metadata: form.metadata, stored: form.bytes.span)
        }
    }
}
