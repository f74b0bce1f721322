import GridDeterminism

/// The filter by which `CLIENT LIST` and `CLIENT KILL` select connections.
package struct ClientSelection: Hashable, Sendable {
    /// The client types of Redis; `none` stands for masters and replicas, which match no connection here.
    enum Kind: Hashable, Sendable {
        case normal
        case listening
        case none
    }

    var ids: Set<Int64>?
    var kind: Kind?
    var remoteAddress: String?
    var localAddress: String?
    var user: String?
    /// Selects only connections that were opened at or before this time (`MAXAGE`).
    var openedBy = WallTime.maximum
    /// The ID of the calling connection, if that is to be skipped (`SKIPME`).
    var excludedID: Int64?
    /// Whether this is the form `CLIENT KILL address`, which fails if no connection matches.
    package var isOne = false

    func includes(_ client: ClientState) -> Bool {
        let connection = client.connection
        let clientKind: Kind = client.subscriptions.isEmpty ? .normal : .listening
        return connection.id != excludedID && ids?.contains(connection.id) ?? true
            && connection.openedAt <= openedBy && kind.map { $0 == clientKind } ?? true
            && remoteAddress.map { $0 == connection.remoteAddress } ?? true
            && localAddress.map { $0 == connection.localAddress } ?? true
            && user.map { $0 == client.user?.name } ?? true
    }
}

extension ClientSelection.Kind {
    /// Reads a type that Redis knows.
    init(_ request: RESPRequest, at index: Int) throws(CommandError) {
        if request.isKeyword("NORMAL", at: index) {
            self = .normal
        } else if request.isKeyword("PUBSUB", at: index) {
            self = .listening
        } else {
            let others: [StaticString] = ["MASTER", "REPLICA", "SLAVE"]
            guard others.contains(where: { request.isKeyword($0, at: index) }) else {
                throw .unknownOption("Unknown client type", request, at: index)
            }
            self = .none
        }
    }
}
