import GridStore

/// A command whose arguments behind the key are the items of its operation, in its usual form at least.
struct PlainOperation: Sendable {
    /// What the arguments behind the key are.
    enum Items: Sendable {
        case any
        case none
        case pairs
        /// Pairs of a score and a member, which change places.
        case scored
    }

    /// The same as plain data, with the arity of its command.
    struct Form: Sendable {
        let operation: PlainOperation
        let arity: Int

        init(_ operation: PlainOperation, arity: Int) { (self.operation, self.arity) = (operation, arity) }

        func takes(_ argumentCount: Int) -> Bool {
            guard arity > 0 ? argumentCount == arity : argumentCount >= -arity else { return false }
            return switch operation.items {
            case .any: true
            case .none: argumentCount == 2
            case .pairs, .scored: argumentCount & 1 == 0
            }
        }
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
}

extension CommandSpecification {
    static func keyed(
        _ name: String, _ arity: Int, _ flags: CommandFlags, _ topics: CommandTopics,
        _ plain: PlainOperation, otherwise handler: KeyedHandler? = nil
    ) -> CommandSpecification {
        let usual: KeyedHandler = { request, client throws(CommandError) in
            guard plain.items != .pairs || request.count & 1 == 0 else {
                throw .wrongArgumentCount(of: name)
            }
            return .operate(
                CollectionOperation(plain.code, of: plain.kind, plain.options, items: request), client,
                then: plain.reply)
        }
        return CommandSpecification(
            name, arity: arity, flags, topics, keys: .one, keyed: handler ?? usual, plain: plain)
    }
}
