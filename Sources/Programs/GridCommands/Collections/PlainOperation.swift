import GridStore

/// A command whose arguments behind the key are the items of its operation, in its usual form at least.
struct PlainOperation: Sendable {
    /// What the arguments behind the key are.
    enum Items: Sendable {
        case any
        case none
        case pairs
        /// Pairs of a score and a member, which the operation takes in the opposite order.
        case scored
    }

    let code: CollectionOperation.Code
    let kind: CollectionKind
    let options: CollectionOperation.Options
    let reply: CollectionReply
    let items: Items
    let isRead: Bool

    static func each(
        _ code: CollectionOperation.Code, of kind: CollectionKind,
        _ options: CollectionOperation.Options = [], items: Items = .any, then reply: CollectionReply
    ) -> PlainOperation {
        PlainOperation(
            code: code, kind: kind, options: options, reply: reply, items: items,
            isRead: CollectionOperation(code, of: kind, options).isRead)
    }

    /// Makes `operation` what `request` asks for; returns `false` unless that has the usual form.
    @inline(__always)
    func spell(_ request: borrowing RESPRequest, into operation: inout CollectionOperation) -> Bool {
        guard items == .any || (items == .none ? request.count == 2 : request.count & 1 == 0) else {
            return false
        }
        operation.restart(as: code, of: kind, options)
        guard items == .scored else {
            for index in 2..<request.count { operation.append(request.span(at: index)) }
            return true
        }
        for pair in 1..<request.count / 2 {
            guard let score = Score(spelledIn: request.span(at: 2 * pair)) else { return false }
            operation.append(request.span(at: 2 * pair + 1))
            operation.append(score)
        }
        return true
    }
}

extension CommandSpecification {
    static func keyed(
        _ name: String, _ arity: Int, _ flags: CommandFlags, _ topics: CommandTopics,
        _ plain: PlainOperation, otherwise handler: KeyedHandler? = nil
    ) -> CommandSpecification {
        let usual: KeyedHandler = { request, client throws(CommandError) in
            var operation = CollectionOperation(plain.code, of: plain.kind, reserving: request.byteCount)
            guard plain.spell(request, into: &operation) else { throw .wrongArgumentCount(of: name) }
            return .operate(operation, client, then: plain.reply)
        }
        return CommandSpecification(
            name, arity: arity, flags, topics, keys: .one, keyed: handler ?? usual, plain: plain)
    }
}
