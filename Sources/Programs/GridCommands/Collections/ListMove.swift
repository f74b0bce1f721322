import GridDeterminism
import GridReplication
import GridStore

/// Takes an element from one end of a list to one end of another, in one step.
struct ListMove: Sendable {
    let source: [UInt8]
    let target: [UInt8]
    let fromEnd: Bool
    let toEnd: Bool

    /// Moves an element, or waits for one until `end`.
    func attempt(until end: WallTime?, isFirst: Bool) -> CommandOutcome {
        let blocking = Blocking(on: [source], until: end, isNullArray: false) { _ in
            attempt(until: end, isFirst: false)
        }
        return .rehearse(rehearsal(orElse: blocking, toleratesWrongKind: !isFirst))
    }

    /// Without an element the reply is null, unless the command is `blocking`; a waiter goes on waiting while the key holds no list.
    func rehearsal(orElse blocking: Blocking?, toleratesWrongKind: Bool = false) -> Rehearsal {
        var rehearsal = Rehearsal(of: [source, target]) { workspace, client throws(CommandError) in
            let popped = try workspace.require(
                client.operate(.pop(1, of: .list, fromEnd: fromEnd), on: source))
            if toleratesWrongKind, popped.update.collection?.status == .wrongKind { return }
            guard let element = try popped.collection.copiedItems.first else {
                return blocking == nil ? client.reply.writeNull() : ()
            }
            let push = CollectionOperation(.push, of: .list, toEnd ? [] : .reversed).appending(element)
            _ = try workspace.operate(push, on: target, for: client)
            client.reply.writeBulk(element)
        }
        rehearsal.withoutReply = blocking
        return rehearsal
    }
}
