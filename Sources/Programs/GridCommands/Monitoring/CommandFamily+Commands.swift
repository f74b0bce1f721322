import GridMonitoring

extension CommandFamily {
    init(of command: CommandSpecification) {
        let topics: [(CommandTopics, CommandFamily)] = [
            (.string, .string), (.bitmap, .string), (.hash, .hash), (.set, .set), (.list, .list),
            (.sortedSet, .sortedSet), (.scripting, .script), (.transaction, .transaction),
            (.keyspace, .keyspace),
        ]
        self =
            topics.first { command.topics.contains($0.0) }?.1
            ?? (command.flags.contains(.ofChannels) ? .pubsub : .other)
    }
}
