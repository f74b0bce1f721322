import GridDeterminism
import GridIdentity
import GridReplication
import GridStore

/// Pops from the first of several lists or sorted sets that has elements, and perhaps waits for one.
///
/// The keys are tried one after the other, each at its primary.
struct Popping: Sendable {
    private let keys: [[UInt8]]
    private let kind: CollectionKind
    private let fromEnd: Bool
    /// `nil` for the commands that pop one element and reply with it next to the key, without a nested array.
    private var count: Int64?
    private var blocks = true
    private var end: WallTime?
    /// Whether the command has blocked before; it then keeps waiting, instead of failing, if a key has the wrong type.
    private var hasWaited = false

    /// `key … timeout`.
    static func blocking(of kind: CollectionKind, fromEnd: Bool) -> CommandHandler {
        { request, client throws(CommandError) in
            let end = try Blocking.end(request, at: request.count - 1, after: client.now)
            return Popping(keys: request.bytes(from: 1).dropLast(), kind: kind, fromEnd: fromEnd, end: end)
                .attempt(0, &client)
        }
    }

    /// `[timeout] count key … side [COUNT count]`.
    static func several(of kind: CollectionKind, blocks: Bool) -> CommandHandler {
        { request, client throws(CommandError) in
            let first = blocks ? 3 : 2
            let keyCount = try request.number(
                at: first - 1, atLeast: 1, else: "numkeys should be greater than 0")
            guard keyCount < request.count - first else { throw .syntax }
            let side = first + Int(keyCount)
            var popping = Popping(
                keys: (first..<side).map(request.bytes(at:)), kind: kind,
                fromEnd: try isEnd(request, at: side, of: kind),
                count: 1, blocks: blocks)
            if side + 1 < request.count {
                guard side + 2 < request.count, request.isKeyword("COUNT", at: side + 1) else {
                    throw .syntax
                }
                popping.count = try request.number(
                    at: side + 2, atLeast: 1, else: "count should be greater than 0")
                guard side + 3 == request.count else { throw .syntax }
            }
            if blocks { popping.end = try Blocking.end(request, at: 1, after: client.now) }
            return popping.attempt(0, &client)
        }
    }

    /// Returns `true` for `RIGHT` or `MAX`, and `false` for `LEFT` or `MIN`.
    static func isEnd(_ request: RESPRequest, at index: Int, of kind: CollectionKind) throws(CommandError)
        -> Bool
    {
        if request.isKeyword(kind == .list ? "RIGHT" : "MAX", at: index) { return true }
        guard request.isKeyword(kind == .list ? "LEFT" : "MIN", at: index) else { throw .syntax }
        return false
    }

    private func attempt(_ index: Int, _ client: inout ClientState) -> CommandOutcome {
        guard index < keys.count else {
            guard blocks else {
                client.reply.writeNullArray()
                return .replied
            }
            var waiter = self
            waiter.hasWaited = true
            return .block(
                Blocking(for: Awaited(keys: keys, kind: kind), until: end, isNullArray: true) { [waiter] in
                    waiter.attempt(0, &$0)
                })
        }
        return .proceed([client.operate(.pop(count ?? 1, of: kind, fromEnd: fromEnd), on: keys[index])]) {
            answers, client throws(CommandError) in
            if hasWaited, answers[0].update.collection?.status == .wrongKind {
                return attempt(index + 1, &client)
            }
            let result = try answers[0].collection
            guard !result.items.isEmpty else { return attempt(index + 1, &client) }
            write(result, of: client.keySpace.key(named: keys[index]) ?? keys[index], to: &client.reply)
            return .replied
        }
    }

    private func write(_ result: CollectionResult, of key: [UInt8], to reply: inout RESPWriter) {
        let items = PackedItems(result)
        reply.beginArray(count: count == nil ? 1 + items.count : 2)
        reply.writeBulk(key)
        if count != nil { reply.beginArray(count: kind == .list ? items.count : items.count / 2) }
        for (index, item) in items.enumerated() {
            guard kind == .list || index.isMultiple(of: 2) else {
                reply.writeDouble(Score(bytes: item.span)?.number ?? 0)
                continue
            }
            if kind != .list, count != nil { reply.beginArray(count: 2) }
            reply.writeBulk(item.span)
        }
    }
}
