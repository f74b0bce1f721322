import GridStore

/// A command whose arguments behind the key are the items of its operation as they are.
struct PlainOperation: Sendable {
    fileprivate let handler: KeyedHandler

    static func each(
        _ code: CollectionOperation.Code, of kind: CollectionKind,
        _ options: CollectionOperation.Options = [],
        then reply: CollectionReply
    ) -> PlainOperation {
        PlainOperation { request, client in
            .operate(CollectionOperation(code, of: kind, options, items: request), client, then: reply)
        }
    }
}

extension CommandSpecification {
    static func keyed(
        _ name: String, _ arity: Int, _ flags: CommandFlags, _ topics: CommandTopics,
        _ operation: PlainOperation
    ) -> CommandSpecification {
        CommandSpecification(name, arity: arity, flags, topics, keys: .one, keyed: operation.handler)
    }
}
