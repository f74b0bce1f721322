import GridIdentity
import GridNode
import GridReplication
import GridStore

/// Says what a request means without carrying anything out; `nil` when this request needs the command's ``CommandHandler``.
typealias KeyedHandler =
    @Sendable (_ request: RESPRequest, _ client: borrowing ClientState) throws(CommandError) -> KeyedCommand?

/// What a command asks of the cache if it does the same to each of its keys, whatever it finds.
///
/// Keys and operands stay in the request buffer, so the command can be executed in place, concurrently with other keyed commands.
struct KeyedCommand: Sendable {
    enum Reply: Sendable {
        /// The first argument is the key.
        case single(PendingReply)
        /// All arguments are keys, each with its operand behind it if it has one.
        case combined(CombinedReply)
    }

    /// An operand that is not an argument; indirect because few commands have one, and every command value is copied.
    private indirect enum Operand: Sendable {
        case operation(CollectionOperation)
        case value([UInt8])
    }

    /// `nil` for a read.
    let rule: UpdateRule?
    /// How far behind its key the operand lies; 0 without one.
    let operandDistance: Int
    let reply: Reply
    /// The operand, if it is not an argument.
    private var ownOperand: Operand?

    var operation: CollectionOperation? { if case .operation(let own) = ownOperand { own } else { nil } }

    var value: [UInt8]? { if case .value(let own) = ownOperand { own } else { nil } }

    private init(rule: UpdateRule?, operandDistance: Int, reply: Reply) {
        (self.rule, self.operandDistance, self.reply) = (rule, operandDistance, reply)
    }

    static func operate(
        _ operation: CollectionOperation, _ client: borrowing ClientState, then reply: CollectionReply
    ) -> KeyedCommand {
        var command = operate(isRead: operation.isRead, client, then: reply)
        command.ownOperand = .operation(operation)
        return command
    }

    /// Creates a collection command whose operation the caller keeps separately.
    @inline(__always)
    static func operate(isRead: Bool, _ client: borrowing ClientState, then reply: CollectionReply)
        -> KeyedCommand
    {
        KeyedCommand(
            rule: UpdateRule(.operate(isRead: isRead), expiry: client.keptExpiry), operandDistance: 0,
            reply: .single(isRead ? .collectionRead(reply) : .collectionChange(reply)))
    }

    static func read(then reply: PendingReply) -> KeyedCommand {
        KeyedCommand(rule: nil, operandDistance: 0, reply: .single(reply))
    }

    static func change(_ rule: UpdateRule, operandAt index: Int = 1, then reply: PendingReply) -> KeyedCommand
    {
        KeyedCommand(rule: rule, operandDistance: index - 1, reply: .single(reply))
    }

    static func change(_ rule: UpdateRule, to value: [UInt8], then reply: PendingReply) -> KeyedCommand {
        var command = change(rule, then: reply)
        command.ownOperand = .value(value)
        return command
    }

    static func change(_ rule: UpdateRule, by operation: CollectionOperation, then reply: PendingReply)
        -> KeyedCommand
    {
        var command = change(rule, then: reply)
        command.ownOperand = .operation(operation)
        return command
    }

    static func each(_ rule: UpdateRule?, then reply: CombinedReply) -> KeyedCommand {
        KeyedCommand(rule: rule, operandDistance: rule?.hasOperand == true ? 1 : 0, reply: .combined(reply))
    }

    /// The part of each value that a read needs.
    var part: ValuePart {
        switch reply {
        case .single(let reply): reply.part
        case .combined(let reply): reply.part
        }
    }

    /// What it asks of each key.
    @inline(__always)
    func action(for client: borrowing ClientState) -> KeyRequest.Action {
        guard let rule else { return .read(.owners(client.configuration.readLevel), part) }
        return .update(rule, client.concern(isRead: rule.isRead))
    }

    func keyCount(in request: borrowing RESPRequest) -> Int {
        if case .single = reply { 1 } else { (request.count - 1) / (1 + operandDistance) }
    }

    /// Whether all keys are valid names; the request is already localized, unless it is for key space 0.
    ///
    /// Otherwise the command has to be refused before it changes anything, or its keys have to be escaped.
    @inline(__always)
    func hasStoredNames(in request: borrowing RESPRequest, of keySpace: KeySpace) -> Bool {
        let bytes = request.buffer.span
        for number in 0..<keyCount(in: request) {
            // Safe because the arguments of a request lie within its buffer.
            let key = unsafe bytes.extracting(unchecked: request.range(at: index(ofKey: number)))
            guard Replica.isValid(keyByteCount: key.count), !KeySpace.escapes(key) || keySpace != .zero else {
                return false
            }
        }
        return true
    }

    /// Which argument is the key with this number.
    func index(ofKey number: Int) -> Int { 1 &+ number &* (1 &+ operandDistance) }

    /// Where the operand of the key at `index` lies in the buffer of the request.
    func operand(ofKeyAt index: Int, in request: borrowing RESPRequest) -> Range<Int> {
        operandDistance == 0 ? 0..<0 : request.range(at: index + operandDistance)
    }

    /// The request to the cache for the key at `index`, with bytes of its own.
    private func cacheRequest(
        forKeyAt index: Int, in request: borrowing RESPRequest, of client: borrowing ClientState
    ) -> CacheRequest {
        CacheRequest(
            action(for: client), key: request.bytes(at: index),
            operand: operandDistance == 0
                ? operation?.bytes ?? value ?? [] : request.bytes(at: index + operandDistance))
    }

    /// Converts the command for the general path, on which it runs alone.
    ///
    /// If a key is given twice, only its last value is written, because separate writes have no defined order.
    func outcome(of request: RESPRequest, for client: borrowing ClientState) -> CommandOutcome {
        switch reply {
        case .single(let reply):
            return .perform(cacheRequest(forKeyAt: 1, in: request, of: client), then: reply)
        case .combined(.appliedCount)
        where request.count - 1 > CrossSlotTransaction.maximumKeyCount && !client.isScripted
            && !client.transaction.isExecuting
            && (1..<request.count).allSatisfy({ Replica.isValid(keyByteCount: request.range(at: $0).count) }):
            return changeInGroups(of: request, for: client)
        case .combined(let reply):
            var requests: [CacheRequest] = []
            var named: Set<[UInt8]> = []
            for number in (0..<keyCount(in: request)).reversed() {
                let next = cacheRequest(forKeyAt: index(ofKey: number), in: request, of: client)
                if operandDistance == 0 || named.insert(next.key).inserted { requests.append(next) }
            }
            return .performAll(requests.reversed(), then: reply)
        }
    }

    /// How many keys of a long `DEL` are processed at a time, because a request takes many times the memory of its key.
    private static let groupCount = 8_192

    /// How often a long `DEL` goes over its keys at most; it must end even while clients keep filling the cache.
    private static let maximumPassCount = 4

    /// Deletes more keys than a transaction holds, as frameworks do that clear a cache by `KEYS` and one `DEL`.
    ///
    /// A pass may delete only a part of what a concurrent `MSET` has stored, so passes follow until one finds nothing. The reply
    /// is the `firstCount`, which is that of the first pass.
    private func changeInGroups(
        from start: Int = 1, of request: RESPRequest, appliedCount: Int = 0, firstCount: Int? = nil,
        passCount: Int = 1, for client: borrowing ClientState
    ) -> CommandOutcome {
        let end = min(start + Self.groupCount, request.count)
        var requests: [CacheRequest] = []
        for index in start..<end { requests.append(cacheRequest(forKeyAt: index, in: request, of: client)) }
        return .proceed(requests) { answers, client in
            let count = appliedCount + answers.count { $0.update.isApplied }
            if end < request.count {
                return changeInGroups(
                    from: end, of: request, appliedCount: count, firstCount: firstCount, passCount: passCount,
                    for: client)
            }
            if count > 0, passCount < Self.maximumPassCount {
                return changeInGroups(
                    of: request, firstCount: firstCount ?? count, passCount: passCount + 1, for: client)
            }
            client.reply.writeInteger(Int64(firstCount ?? count))
            return .replied
        }
    }
}
