import GridReplication

/// Commands for the write concern of one connection.
enum ConcernCommands {
    /// `CONCERN.SET (LOCAL | ONE | QUORUM | ALL | DEFAULT)`.
    static func set(_ request: RESPRequest, _ client: inout ClientState) throws(CommandError)
        -> CommandOutcome
    {
        if request.isKeyword("DEFAULT", at: 1) {
            client.writeConcern = client.configuration.writeConcern
        } else if let concern = WriteConcern.allCases.first(where: { request.isKeyword($0.keyword, at: 1) }) {
            client.writeConcern = concern
        } else {
            throw CommandError("ERR write concern must be LOCAL, ONE, QUORUM, ALL or DEFAULT")
        }
        client.reply.writeOkay()
        return .replied
    }

    /// `CONCERN.GET`: replies with the concern in lower case, as in the setting `write_concern`.
    static func get(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        client.reply.writeBulk(client.writeConcern.keyword.description.lowercased())
        return .replied
    }
}

extension WriteConcern {
    fileprivate var keyword: StaticString {
        switch self {
        case .local: "LOCAL"
        case .one: "ONE"
        case .quorum: "QUORUM"
        case .all: "ALL"
        }
    }
}
