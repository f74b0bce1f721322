import GridDeterminism
import GridReplication
import GridStore

/// Takes an element from one end of a list to one end of another, in one step.
struct ListMove: Sendable {
    let source: [UInt8]
    let target: [UInt8]
    let fromEnd: Bool
    let toEnd: Bool

    /// Moves an element, or waits for one until `end`; a waiter goes on waiting while the key holds no list.
    func attempt(until end: WallTime?, isFirst: Bool) -> CommandOutcome {
        let blocking = Blocking(for: Awaited(keys: [source], kind: .list), until: end, isNullArray: false) {
            _ in
            attempt(until: end, isFirst: false)
        }
        // Count at the primary, because that also makes the primary notify this node of the key's next change.
        return .proceed([
            .update(EntryUpdate(key: source, CollectionOperation(.count, of: .list)), concern: .one)
        ]) {
            answers, _ throws(CommandError) in
            let isWrongKind = answers[0].update.collection?.status == .wrongKind
            guard isFirst || !isWrongKind, try answers[0].collection.hadElements else {
                return .block(blocking)
            }
            return .runOptimistically(optimisticTransaction(orElse: blocking))
        }
    }

    /// Without an element the reply is null, unless the command is `blocking`.
    func optimisticTransaction(orElse blocking: Blocking?) -> OptimisticTransaction {
        var optimisticTransaction = OptimisticTransaction(of: [source, target]) {
            workspace, client throws(CommandError) in
            let look = CollectionOperation(.range, of: .list, fromEnd ? .reversed : [])
            let found = try workspace.require(client.operate(look, on: source))
            guard let element = try found.collection.copiedItems.first else {
                return blocking == nil ? client.reply.writeNull() : ()
            }
            // Pushed first, so that a list that is rotated is never empty, and keeps its expiry.
            let push = CollectionOperation(.push, of: .list, toEnd ? [] : .reversed).appending(element)
            _ = try workspace.operate(push, on: target, for: client)
            _ = try workspace.operate(.pop(1, of: .list, fromEnd: fromEnd), on: source, for: client)
            client.reply.writeBulk(element)
        }
        optimisticTransaction.withoutReply = blocking
        return optimisticTransaction
    }
}
