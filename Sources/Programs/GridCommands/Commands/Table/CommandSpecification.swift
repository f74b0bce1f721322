import GridReplication
import GridStore

/// Begins a command: answers it, or says what it needs first.
typealias CommandHandler =
    @Sendable (_ request: RESPRequest, _ client: inout ClientState) throws(CommandError) -> CommandOutcome

/// Goes on with a command once its requests are answered; none of them has failed.
typealias CommandContinuation =
    @Sendable (_ answers: [CacheAnswer], _ client: inout ClientState) throws(CommandError) -> CommandOutcome

/// Continues a command with the results of its cluster query.
typealias ClusterQueryContinuation =
    @Sendable (_ findings: ClusterQueryResults, _ client: inout ClientState) throws(CommandError) ->
    CommandOutcome

/// Writes the reply of a command from the answers to its last requests.
typealias CommandConclusion =
    @Sendable (_ answers: [CacheAnswer], _ client: inout ClientState) throws(CommandError) -> Void

/// What a command needs after its handler ran.
enum CommandOutcome: Sendable {
    /// Nothing: the reply is written.
    case replied
    /// The answer to this request; then this reply.
    case perform(CacheRequest, then: PendingReply)
    /// The answers to these requests, of which there is at least one; then this reply.
    case performAll([CacheRequest], then: CombinedReply)
    /// The answers to these requests, of which there is at least one; then whatever follows from them.
    case proceed([CacheRequest], reading: ValuePart = .whole, then: CommandContinuation)
    /// The answers to these requests, of which there is at least one; then this writes the reply, so later commands need not wait.
    case conclude([CacheRequest], then: CommandConclusion)
    /// Like ``proceed(_:then:)``, but the continuation also receives failed answers.
    case attempt([CacheRequest], then: CommandContinuation)
    /// To run on copies of its keys, which are those of the enclosing script or transaction if there is one.
    indirect case runOptimistically(OptimisticTransaction)
    /// To wait for a change of keys.
    indirect case block(Blocking)
    /// The results of this cluster query; then whatever follows from them.
    case clusterQuery(ClusterQuery, then: ClusterQueryContinuation)
    /// To have these keys tracked for the client; then the rest.
    indirect case track([TrackedKey], then: CommandOutcome)
    /// To tell the client after its reply that the keys of these names have changed; then the rest.
    indirect case invalidate([[UInt8]], then: CommandOutcome)
    case administer(AdministrativeRequest)
    /// To receive the commands of other clients (`MONITOR`); the reply is written.
    case monitor
    /// To subscribe or unsubscribe; the reply is written.
    case resubscribe([SubscriptionChange])
    /// The connection is to be closed after the reply that is written.
    case close

    /// The outcome with ``conclude(_:then:)`` expressed as ``proceed(_:reading:then:)``.
    var proceeding: CommandOutcome {
        guard case .conclude(let requests, let conclusion) = self else { return self }
        return .proceed(requests) { answers, client throws(CommandError) in
            try conclusion(answers, &client)
            return .replied
        }
    }
}

/// Everything that is known of one command: one row of the ``CommandTable``.
///
/// A class, so that finding a command copies one reference.
final class CommandSpecification: Sendable {
    /// The name in lower case; of a subcommand `container|name`.
    let name: String
    /// The number of arguments, including the command and subcommand names; −n means n or more.
    let arity: Int
    let flags: CommandFlags
    let topics: CommandTopics
    let keys: KeyPositions
    let handler: CommandHandler?
    let keyedHandler: KeyedHandler?
    let plainOperation: PlainOperation?
    let subcommands: [CommandSpecification]

    init(
        _ name: String, arity: Int, _ flags: CommandFlags = [], _ topics: CommandTopics = [],
        keys: KeyPositions = .none, subcommands: [CommandSpecification] = [], keyed: KeyedHandler? = nil,
        plain: PlainOperation? = nil,
        _ handler: CommandHandler? = nil
    ) {
        precondition(arity != 0, "\(name) has at least its name as an argument")
        precondition(handler != nil || keyed != nil || !subcommands.isEmpty, "\(name) does nothing")
        self.name = name
        self.arity = arity
        self.flags = flags
        self.topics = topics
        self.keys = keys
        keyedHandler = keyed
        plainOperation = plain
        self.handler = keyed.map { Self.handler(of: $0, orElse: handler) } ?? handler
        self.subcommands = subcommands
    }

    private static func handler(of keyed: @escaping KeyedHandler, orElse other: CommandHandler?)
        -> CommandHandler
    {
        { request, client throws(CommandError) in
            if let command = try keyed(request, client) { return command.outcome(of: request, for: client) }
            guard let other else {
                preconditionFailure("\(request.text(at: 0)) has no handler for this request")
            }
            return try other(request, &client)
        }
    }

    /// How many arguments the command takes, its names included.
    var argumentCounts: Range<Int> { arity > 0 ? arity..<arity + 1 : -arity..<Int.max }

    /// The part of a subcommand's name that a client sends; for other commands the name.
    var lastName: Substring {
        guard let bar = name.lastIndex(of: "|") else { return name[...] }
        return name[name.index(after: bar)...]
    }

    var publishes: Bool { name == "publish" || name == "spublish" }

    /// The names of flags and topics that stand for groups of commands, as access control lists name them.
    var categories: [String] {
        var names: [String] = []
        if topics.contains(.keyspace) { names.append("@keyspace") }
        if flags.contains(.readsOnly), !topics.contains(.scripting) { names.append("@read") }
        if flags.contains(.writes) { names.append("@write") }
        if topics.contains(.set) { names.append("@set") }
        if topics.contains(.sortedSet) { names.append("@sortedset") }
        if topics.contains(.list) { names.append("@list") }
        if topics.contains(.hash) { names.append("@hash") }
        if topics.contains(.string) { names.append("@string") }
        if topics.contains(.bitmap) { names.append("@bitmap") }
        if flags.contains(.ofChannels) { names.append("@pubsub") }
        if flags.contains(.administers) || topics.contains(.administration) { names.append("@admin") }
        names.append(flags.contains(.isFast) ? "@fast" : "@slow")
        if flags.contains(.blocks) || name == "wait" { names.append("@blocking") }
        if topics.contains(.dangerous) || flags.contains(.administers) { names.append("@dangerous") }
        if topics.contains(.connection) { names.append("@connection") }
        if topics.contains(.transaction) { names.append("@transaction") }
        if topics.contains(.scripting) { names.append("@scripting") }
        return names
    }
}

/// Properties of a command that client libraries and operators ask for.
struct CommandFlags: OptionSet, Sendable {
    let rawValue: UInt32

    static let writes = CommandFlags(rawValue: 1 << 0)
    static let readsOnly = CommandFlags(rawValue: 1 << 1)
    /// It may be refused for want of memory.
    static let needsMemory = CommandFlags(rawValue: 1 << 2)
    static let administers = CommandFlags(rawValue: 1 << 3)
    static let ofChannels = CommandFlags(rawValue: 1 << 4)
    static let notInScripts = CommandFlags(rawValue: 1 << 5)
    static let blocks = CommandFlags(rawValue: 1 << 6)
    static let whileLoading = CommandFlags(rawValue: 1 << 7)
    static let whileStale = CommandFlags(rawValue: 1 << 8)
    static let isNotLogged = CommandFlags(rawValue: 1 << 9)
    static let isFast = CommandFlags(rawValue: 1 << 10)
    static let withoutAuthentication = CommandFlags(rawValue: 1 << 11)
    static let whileBusy = CommandFlags(rawValue: 1 << 12)
    /// The positions of the keys depend on other arguments.
    static let hasMovingKeys = CommandFlags(rawValue: 1 << 13)
    /// A client that listens to channels may use it in version 2 of the protocol, where messages and replies look alike.
    static let isForListeners = CommandFlags(rawValue: 1 << 14)
    /// The command is executed at once between `MULTI` and `EXEC`; Redis has no name for this flag.
    static let isNeverQueued = CommandFlags(rawValue: 1 << 15)
    /// The command names no key but may change any, so it needs write access to all keys; as in Redis, flushes are exempt.
    static let writesAnyKey = CommandFlags(rawValue: 1 << 16)

    /// The usual flags of a command that concerns only the connection.
    static let ofConnection: CommandFlags = [.notInScripts, .whileLoading, .whileStale]

    static let addsQuickly: CommandFlags = [.writes, .needsMemory, .isFast]

    /// The names in the protocol, in the order of the bits.
    private static let allNames = [
        "write", "readonly", "denyoom", "admin", "pubsub", "noscript", "blocking", "loading", "stale",
        "skip_slowlog", "fast", "no_auth", "allow_busy", "movablekeys",
    ]

    /// The names in the protocol.
    var names: [String] {
        Self.allNames.enumerated().filter { rawValue & 1 << $0.offset != 0 }.map(\.element)
    }
}

/// What a command is about, beyond its flags.
struct CommandTopics: OptionSet, Sendable {
    let rawValue: UInt16

    static let keyspace = CommandTopics(rawValue: 1 << 0)
    static let string = CommandTopics(rawValue: 1 << 1)
    static let connection = CommandTopics(rawValue: 1 << 2)
    static let dangerous = CommandTopics(rawValue: 1 << 3)
    static let transaction = CommandTopics(rawValue: 1 << 4)
    static let scripting = CommandTopics(rawValue: 1 << 5)
    /// Puts a command into the ACL category `@admin` without giving it the `admin` flag.
    static let administration = CommandTopics(rawValue: 1 << 6)
    static let hash = CommandTopics(rawValue: 1 << 7)
    static let set = CommandTopics(rawValue: 1 << 8)
    static let sortedSet = CommandTopics(rawValue: 1 << 9)
    static let list = CommandTopics(rawValue: 1 << 10)
    static let bitmap = CommandTopics(rawValue: 1 << 11)
}

/// Which arguments of a command are keys.
struct KeyPositions: Hashable, Sendable {
    /// The first key; 0 when there is none.
    let first: Int
    /// The last key; −1 when it is the last argument, and −2 for the one before.
    let last: Int
    /// The distance from one key to the next.
    let step: Int
    /// Which argument says how many further keys follow it; 0 when none does.
    var countIndex = 0
    /// The distance between the keys that follow the count.
    var countedStep = 1
    /// Whether the keys are those of a script, which receives them as the client sent them and not as stored names.
    var isOfScript = false
    /// Whether the argument of the `STORE` option of `SORT` is a key, too.
    var isOfSorting = false
    /// Whether they are no keys but shard channels, by which cluster clients choose a node in the same way.
    var areChannels = false

    static let none = KeyPositions(first: 0, last: 0, step: 0)
    static let one = KeyPositions(first: 1, last: 1, step: 1)
    static let two = KeyPositions(first: 1, last: 2, step: 1)
    /// One key, which follows a subcommand.
    static let second = KeyPositions(first: 2, last: 2, step: 1)
    static let all = KeyPositions(first: 1, last: -1, step: 1)
    static let alternate = KeyPositions(first: 1, last: -1, step: 2)
    static let allButLast = KeyPositions(first: 1, last: -2, step: 1)
    static let targetAndCounted = KeyPositions(first: 1, last: 1, step: 1, countIndex: 2)
    static let countedPairs = KeyPositions(first: 0, last: 0, step: 0, countIndex: 1, countedStep: 2)
    static let ofSorting = KeyPositions(first: 1, last: 1, step: 1, isOfSorting: true)
    static let shardChannel = KeyPositions(first: 1, last: 1, step: 1, areChannels: true)
    static let shardChannels = KeyPositions(first: 1, last: -1, step: 1, areChannels: true)
    static let ofScript = KeyPositions(first: 0, last: 0, step: 0, countIndex: 2, isOfScript: true)

    static func counted(at index: Int) -> KeyPositions {
        KeyPositions(first: 0, last: 0, step: 0, countIndex: index)
    }

    /// Which arguments of `request` are keys.
    func indices(in request: RESPRequest) -> [Int] {
        let fixed =
            first > 0 && !areChannels
            ? Array(
                stride(
                    from: first, through: last < 0 ? request.count + last : min(last, request.count - 1),
                    by: step)) : []
        if isOfSorting { return fixed + (Sorting.targetIndex(in: request).map { [$0] } ?? []) }
        guard countIndex > 0, countIndex < request.count else { return fixed }
        let count = Int(clamping: max(0, request.integer(at: countIndex) ?? 0))
        return fixed + stride(from: countIndex + 1, to: request.count, by: countedStep).prefix(count)
    }
}
