import GridCollections
import GridDeterminism
import GridIdentity
import GridPlacement
import GridReplication
import GridStore

/// Operations that took members for owners which do not take themselves for any.
///
/// One of the two misses news about the members. They compare views at once, and an operation that lacks confirmations or answers
/// for that asks again, under the new placement if there is one, until its time is over.
extension DataPlane {
    /// A member does not take itself for an owner of the key that an operation is about.
    mutating func heardStranger(
        _ node: UInt16, for key: Operation.Key, at now: Moment, into effects: inout DataPlaneEffects
    ) {
        // Reads ask former owners on purpose.
        guard let (ownership, slot) = operations.read(key, { ($0.ownership, $0.slot) }),
            ownership.table.owners(of: slot).contains(node)
        else { return }
        let isCurrent = ownership === replica.ownership
        if isCurrent { effects.dissenter = ownership.addresses[Int(node)] }
        let delay = isCurrent ? configuration.hedgeDelay : .zero
        deadlines.insert(PlaneDeadline(instant: now.instant + delay, kind: .retry(key)))
    }

    /// Asks those again who did not take themselves for owners; when the slots were placed anew, all present owners instead.
    mutating func askStrangers(
        of key: Operation.Key, at now: Moment, into effects: inout DataPlaneEffects
    ) {
        guard let operation = operations[key], operation.hasStrangers else { return }
        guard operation.ownership === replica.ownership else {
            return beginAnew(key, operation, at: now, into: &effects)
        }
        if case .writing = operation.stage {
            let strangers = operations.update(key) { $0.takeStrangers() } ?? []
            sendToOwners(key, strangers, at: now, into: &effects)
        } else {
            advanceRead(of: key, at: now, into: &effects) { $0.askStrangers() }
        }
    }

    private mutating func beginAnew(
        _ key: Operation.Key, _ operation: Operation, at now: Moment, into effects: inout DataPlaneEffects
    ) {
        guard replica.ownership.table.ownerCount > 0 else { return }
        var operation = operation
        for request in operation.requests { requests.remove(request) }
        operation.requests = []
        switch operation.stage {
        case .writing(let writing, let write, let answer):
            // Without the entry nothing can be asked; whether others have it is unknown when the time is over.
            guard let form = write.carried ?? heldForm(of: operation) else { return }
            let renewed = replica.renewed(write, form, key: operation.key)
            operation.ownership = renewed.ownership
            operation.stage = .writing(WriteOperation(renewed, writing.concern), renewed, answer: answer)
            _ = operations.update(key) { $0 = operation }
            sendToOwners(key, at: now, into: &effects)
        case .reading(_, .answer(let level, let floor)):
            let ownership = replica.ownership
            operation.ownership = ownership
            var read = readOperation(
                of: operation.key, in: operation.slot, level, floor: floor, under: ownership, at: now)
            let first = read.start()
            operation.stage = .reading(read, purpose: .answer(level, floor: floor))
            _ = operations.update(key) { $0 = operation }
            perform(first, ofHedged: key, ownership, at: now, into: &effects)
        case .fetching, .reading, .forwarding, .bounding, .gathering, .advancing:
            preconditionFailure("an operation that takes any copy waits for owners")
        }
    }
}

extension Replica {
    /// The same write under the present ownership: held here only if this node is an owner now.
    fileprivate func renewed(_ write: AcceptedWrite, _ form: StoredForm, key: [UInt8]) -> AcceptedWrite {
        let ownership = ownership
        let isHeldLocally = ownership.owns(write.slot)
        if isHeldLocally { keepCarried(form, forKey: key) }
        return AcceptedWrite(
            slot: write.slot, version: write.version, ownership: ownership,
            owners: ownership.table.owners(of: write.slot), isHeldLocally: isHeldLocally,
            carried: isHeldLocally ? nil : form, wokenByNews: [])
    }
}
