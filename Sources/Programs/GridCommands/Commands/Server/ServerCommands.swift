private import GridCollections
private import GridDeterminism

// Commands about the server as a whole.
extension CommandTable {
    static func info(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        let sections = (1..<request.count).map { request.text(at: $0).lowercased() }
        return .administer(.describe(sections: sections, asReplicaOf: client.reportedMaster))
    }

    static func listSettings(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        .administer(
            .listSettings(matching: request.bytes(from: 2).map { GlobPattern($0, ignoringCase: true) }))
    }

    /// `CONFIG SET name value …`: all are changed or none.
    static func changeSettings(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        guard request.count % 2 == 0 else { throw .wrongArgumentCount(of: "config|set") }
        let changes = stride(from: 2, to: request.count, by: 2).map { index in
            AdministrativeAnswer.Setting(
                name: request.text(at: index).lowercased(), value: request.text(at: index + 1))
        }
        return .administer(.changeSettings(changes))
    }

    static func resetStatistics(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        .administer(.resetStatistics)
    }

    /// `TIME`: the seconds since 1970, and the microseconds within the current second.
    static func tellTime(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        let time = client.transactionMicroseconds ?? client.facilities.clock.next(since: client.now)
        if client.isScripted { client.transactionMicroseconds = time }
        client.hasReadTime = true
        client.reply.beginArray(count: 2)
        client.reply.writeBulk("\(time / 1_000_000)")
        client.reply.writeBulk("\(time % 1_000_000)")
        return .replied
    }
}
