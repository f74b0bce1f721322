import GridIdentity
import GridReplication

/// A request of the binary protocol of memcached, carried out by the same operations as the text commands.
struct BinaryCommand: Sendable {
    /// The expiry with which `increment` and `decrement` create no item.
    private static let noCreation = UInt32.max

    private let frame: BinaryFrame
    private let keySpace: KeySpace
    private let key: [UInt8]
    private let extras: [UInt8]
    private let value: [UInt8]

    /// - Precondition: a ``BinaryFramer`` has made both.
    init(_ frame: BinaryFrame, _ request: RESPRequest, in keySpace: KeySpace) {
        (self.frame, self.keySpace) = (frame, keySpace)
        (key, extras, value) = (request.bytes(at: 1), request.bytes(at: 2), request.bytes(at: 3))
    }

    /// The name under which the item is kept.
    private var name: [UInt8] { keySpace.name(of: key) }

    private var token: UInt64? { frame.token == 0 ? nil : frame.token }

    func begin(_ client: inout ClientState) throws(CommandError) -> CommandOutcome {
        if let defect = frame.defect { return try refuse(defect, &client) }
        switch frame.opcode.command {
        case .get:
            return .conclude([client.read(name)]) { answers, client in
                tell(answers[0].entry.map { HeldItem($0, for: client) }, &client)
            }
        case .getAndTouch, .touch:
            let touch = ItemTouch(key: name, expiry: expiry(at: 0, client))
            return touch.begin(client, then: ending { outcome, client in tell(outcome.item, &client) })
        case .set: return store(.set, client)
        case .add: return store(.add, client)
        case .replace: return store(.replace, client)
        case .append: return store(.append, client)
        case .prepend: return store(.prepend, client)
        case .delete: return ItemDeletion(key: name, token: token).begin(client) { tell($0, &$1) }
        case .increment, .decrement: return add(client)
        case .flush:
            return client.flush(
                afterSeconds: extras.isEmpty ? 0 : Int64(extras.bigEndian(UInt32.self, at: 0)))
        case .statistics:
            guard !key.isEmpty else { return .administer(.listStatistics) }
            // The statistics groups of memcached are accepted, but are empty here.
            let groups = ["settings", "items", "slabs", "sizes", "conns", "detail", "reset", "extstore"]
            if groups.contains(where: { key.starts(with: $0.utf8) }) {
                frame.writeSuccess(to: &client.reply)
            } else {
                tell(.notFound, &client)
            }
        case .nothing, .verbosity:
            frame.writeSuccess(to: &client.reply)
        case .version:
            frame.writeSuccess(value: Array(advertisedMemcachedVersion.utf8), to: &client.reply)
        case .quit:
            frame.writeSuccess(to: &client.reply)
            return .close
        case .listMechanisms where client.facilities.users != nil:
            frame.write(.success, saying: "PLAIN", to: &client.reply)
        case .authenticate where client.facilities.users != nil,
            .continueAuthentication where client.facilities.users != nil:
            try authenticate(&client)
        // Clients take this to mean that the server needs no password.
        case .listMechanisms, .authenticate, .continueAuthentication, .unknown:
            frame.write(.unknownCommand, saying: "Unknown command", to: &client.reply)
        }
        return .replied
    }

    private func refuse(_ defect: BinaryFrame.Defect, _ client: inout ClientState) throws(CommandError)
        -> CommandOutcome
    {
        switch defect {
        case .valueTooLong:
            guard frame.opcode.command == .set else { throw .itemTooLong }
            return ItemStorage.refuse(replacing: name, client)
        case .bodyTooLong:
            client.write(client.user == nil ? CommandError("NOAUTH Authentication required.") : .itemTooLong)
        case .wrongMagic:
            client.write(CommandError("CLIENT_ERROR a binary request must begin with 0x80"))
        case .wrongLengths:
            client.write(
                CommandError("CLIENT_ERROR the lengths of extras, key and body do not fit the opcode"))
        }
        return .close
    }

    // MARK: Items

    private func expiry(at offset: Int, _ client: ClientState) -> EntryUpdate.ExpiryChange {
        client.expiry(afterSeconds: Int64(extras.bigEndian(UInt32.self, at: offset)))
    }

    private func store(_ mode: ItemStorage.Mode, _ client: ClientState) -> CommandOutcome {
        let isExtension = extras.isEmpty
        // With a token, `add` and `replace` are a compare-and-swap like `set`.
        let storage = ItemStorage(
            key: name, mode: token == nil || isExtension ? mode : .set,
            item: MemcachedItem(flags: isExtension ? 0 : extras.bigEndian(UInt32.self, at: 0), data: value),
            expiry: isExtension ? .keep : expiry(at: 4, client), token: token)
        return storage.begin(client) { outcome, client in
            switch (outcome, mode) {
            case (.notStored, .add): tell(.exists, &client)
            case (.notStored, .replace): tell(.notFound, &client)
            case (.notFound, .append), (.notFound, .prepend): tell(.notStored, &client)
            case (_, _): tell(outcome, &client)
            }
        }
    }

    private func add(_ client: ClientState) -> CommandOutcome {
        let creates = extras.bigEndian(UInt32.self, at: 16) != Self.noCreation
        let arithmetic = ItemArithmetic(
            key: name, amount: extras.bigEndian(UInt64.self, at: 0),
            isIncrement: frame.opcode.command == .increment, token: token,
            firstExpiry: creates ? expiry(at: 16, client) : nil,
            firstNumber: extras.bigEndian(UInt64.self, at: 8))
        return arithmetic.begin(client) { outcome, client in
            var number: [UInt8] = []
            number.append(
                bigEndian: UInt64(String(decoding: outcome.item?.item.data ?? [], as: UTF8.self)) ?? 0)
            tell(outcome, value: number, &client)
        }
    }

    /// Answers a change; `value` goes with a success.
    private func tell(_ outcome: ItemOutcome, value: [UInt8] = [], _ client: inout ClientState) {
        switch outcome {
        case .done(let held): frame.writeSuccess(value: value, token: held?.token ?? 0, to: &client.reply)
        case .notStored: frame.write(.notStored, saying: "Not stored", to: &client.reply)
        case .exists: frame.write(.exists, saying: "Key exists", to: &client.reply)
        case .notFound: frame.write(.notFound, saying: "Not found", to: &client.reply)
        }
    }

    /// Answers a read or a touch.
    private func tell(_ held: HeldItem?, _ client: inout ClientState) {
        let opcode = frame.opcode
        guard let held else {
            guard !opcode.isQuiet else { return }
            guard opcode.tellsKey else { return tell(.notFound, &client) }
            return frame.write(.notFound, key: key, to: &client.reply)
        }
        var flags: [UInt8] = []
        flags.append(bigEndian: held.item.flags)
        frame.write(
            .success, extras: flags, key: opcode.tellsKey ? key : [],
            value: opcode.command == .touch ? [] : held.item.data, token: held.token, to: &client.reply)
    }

    // MARK: Users

    /// SASL PLAIN: an identity to act as, a user and a password, with zero bytes between them.
    ///
    /// Source: RFC 4616.
    private func authenticate(_ client: inout ClientState) throws(CommandError) {
        guard key.elementsEqual("PLAIN".utf8) else {
            throw CommandError("WRONGPASS the only SASL mechanism is PLAIN")
        }
        let parts = value.split(separator: 0, maxSplits: 2, omittingEmptySubsequences: false)
        guard parts.count == 3, parts[0].isEmpty || parts[0] == parts[1] else {
            throw CommandError("WRONGPASS expected a user and a password, and no other identity to act as")
        }
        client.become(try client.authenticate(String(decoding: parts[1], as: UTF8.self), Array(parts[2])))
        frame.write(.success, saying: "Authenticated", to: &client.reply)
    }
}
