import GridDeterminism

/// Which connections a client asks about.
package struct ClientSelection: Hashable, Sendable {
    /// What Redis tells apart; here there are no others.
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
    /// When a connection was opened at the latest.
    var openedBy = WallTime.maximum
    /// The connection that is left out: that of the client who asks.
    var excludedID: Int64?
    /// Whether it is an error when there is none.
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
