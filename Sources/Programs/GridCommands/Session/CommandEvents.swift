/// The keyspace events of a command for which they cannot be derived from its cache requests.
package enum CommandEvents: Sendable {
    /// The command reports its changes under its own event names, as `RENAME` does.
    case named(KeyEventNames)
    /// The command commits an ``OptimisticTransaction``, which recorded these events.
    case recorded([KeyEvent])
}

extension ClientState {
    /// The special event names of the command in progress, which may be part of a transaction.
    var eventNames: KeyEventNames? {
        let table = CommandTable.standard
        guard configuration.dialect == .redis else { return nil }
        let name =
            transaction.current.map { table.specification(of: $0)?.name } ?? table.name(at: latestCommand)
        return name.flatMap(KeyEventNames.init)
    }
}

extension CommandSession {
    /// The special keyspace events of the command in progress, if it has any.
    package var events: CommandEvents? {
        client.transactionEvents.map { .recorded($0) } ?? client.eventNames.map { .named($0) }
    }
}
