/// The keyspace events of a command for which they cannot be derived from its cache requests.
package enum CommandEvents: Sendable {
    /// The command reports its changes under its own event names, as `RENAME` does.
    case named(KeyEventNames)
    /// The command commits an ``OptimisticTransaction``, which recorded these events.
    case recorded([KeyEvent])
}

extension ClientState {
    /// The special event names of the command in progress.
    var eventNames: KeyEventNames? {
        guard configuration.dialect == .redis else { return nil }
        return CommandTable.standard.name(at: latestCommand).flatMap(KeyEventNames.init)
    }
}

extension CommandSession {
    /// The special keyspace events of the command in progress, if it has any.
    package var events: CommandEvents? {
        client.transactionEvents.map { .recorded($0) } ?? client.eventNames.map { .named($0) }
    }
}
