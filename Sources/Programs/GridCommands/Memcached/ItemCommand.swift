import GridNode

/// A permitted memcached command that the table declares to read or write items.
///
/// The handler of such a command only describes requests, so it may be called ahead of the command's turn, and more than once.
struct ItemCommand: Sendable {
    let handler: CommandHandler
    let place: CommandPlace
    let isWrite: Bool
    /// The index of an argument that is a key as the client spells it, if the command has one.
    let keyIndex: Int
    private let frame: BinaryFrame?

    /// Returns `nil` unless the parser holds such a command, and nothing has to see each command by itself.
    init?(in parser: borrowing RESPParser, of client: inout ClientState, at replica: Replica) {
        let (request, frame) = (parser.request, parser.binary.frame)
        guard client.facilities.supervision.isIdle, replica.servesUsers,
            !client.isRestricted || client.user != nil, request.refusal == nil, frame?.defect == nil,
            request.count > 1, !request.isHTTP(isMemcached: true),
            let specification = CommandTable.memcached.specification(of: request),
            specification.flags.contains(.writes) || specification.flags.contains(.readsOnly)
        else { return nil }
        let former = exchange(&client.binaryFrame, with: frame)
        defer { client.binaryFrame = former }
        // The general path meets the same error again, and writes it.
        guard let handler = try? memcachedHandler(of: request, for: &client) else { return nil }
        (self.handler, self.frame, place) = (handler, frame, client.latestCommand)
        isWrite = specification.flags.contains(.writes)
        keyIndex = frame == nil && specification.keys == .none ? request.count - 1 : 1
    }

    /// Makes this the command that the client's next reply belongs to.
    func select(for client: inout ClientState) {
        (client.latestCommand, client.isSilent, client.binaryFrame) = (place, false, frame)
    }
}
