package import GridDeterminism
import GridIdentity
import GridNode
import GridReplication

/// The state of one client connection, including the buffer for its replies.
struct ClientState: Sendable {
    /// An unauthenticated client is disconnected after this many commands, because its unread error replies would fill memory.
    static var maximumAnonymousCommandCount: Int { 64 }
    private static var frugalOutputByteCount: Int { 16 << 10 }

    let connection: ClientConnection
    let configuration: SessionConfiguration
    /// The configured high-water mark of the output, or a lower one while the node is short of buffers.
    private(set) var outputHighWaterByteCount: Int
    let facilities: ClientFacilities
    /// Who the client is; `nil` until it has authenticated, if it has to.
    private(set) var user: User?
    /// Whether the client may not do everything.
    private(set) var isRestricted = false
    /// How many commands the client has sent while unauthenticated.
    var anonymousCommandCount = 0
    /// Until when the next request waits, because the client's host has been guessing passwords.
    var attemptDueAt: WallTime?
    /// Whether the client has asked for the slot map, as a Redis Cluster client does.
    var isClusterClient = false
    var drainRedirection = DrainRedirection()
    /// Whether the client may get `MOVED` when it reads a key that this node does not own.
    var followsRedirections = false
    /// The fingerprint of the placement under which the client last got `MOVED`.
    var placementOfRedirection: UInt64?
    var keySpace: KeySpace
    /// The configured write concern, unless the client has chosen another with `CONCERN.SET`.
    var writeConcern: WriteConcern {
        didSet {
            if setupCommandCount != nil || writeConcern.rawValue < weakestConcern.rawValue {
                weakestConcern = writeConcern
            }
            if writeConcern.demandsOwners { writes.includesDirectWrites = true }
        }
    }
    /// The weakest concern that a write of this connection may have had.
    private(set) var weakestConcern: WriteConcern
    var writes: WriteTrail
    /// Which of the connection's commands is in progress, unless it is one that has bypassed the command table.
    var commandNumber: UInt64 = 0
    /// How many commands the client has sent, as long as all were connection commands, which write nothing; `nil` afterwards.
    var setupCommandCount: UInt64? = 0
    /// The name that the client gave the connection; empty when it gave none.
    var name: [UInt8] = []
    var libraryName: [UInt8] = []
    var libraryVersion: [UInt8] = []
    var latestCommand = CommandPlace()
    /// Whether the command in progress is a memcached command with `noreply`.
    var isSilent = false
    /// The header of the command in progress, if the client speaks the binary protocol of memcached.
    var binaryFrame: BinaryFrame?
    /// The memcached commands that have been taken together, until all have their replies.
    var itemRun: ItemRun?
    /// How many of the next commands get no reply because of `CLIENT REPLY`; `.max` for all.
    var mutedCommandCount = 0
    var hasSubscribed = false
    var heldPushes = HeldPushes()
    /// Set from a command that unsubscribes until the driver ends that.
    var lateMessages: LateMessages?
    /// When the command in progress began.
    var now: WallTime
    /// The CPU time that scripts have used for the command in progress, summed over all retries.
    var scriptNanoseconds = 0
    /// The fixed time that `TIME` returns during an ``OptimisticTransaction``.
    var transactionMicroseconds: UInt64?
    /// Whether `TIME` has been called since the current run of an ``OptimisticTransaction`` began.
    var hasReadTime = false
    /// The keyspace events of the latest ``OptimisticTransaction``, if the command in progress has one.
    var transactionEvents: [KeyEvent]?
    /// Whether the commands are those of a script.
    var isScripted = false
    /// Whether a blocked command has ended because the client closed its connection.
    var isDeserted = false
    var transaction = Transaction()
    var subscriptions = Subscriptions()
    var tracking = Tracking()
    /// The generator for random choices, such as those of `SPOP` and `RANDOMKEY`.
    var random: SeededRandom
    /// The replies, in the version of the protocol that the client chose.
    var reply = RESPWriter()

    init(
        connection: ClientConnection, configuration: SessionConfiguration, facilities: ClientFacilities
    ) {
        self.connection = connection
        self.configuration = configuration
        outputHighWaterByteCount = configuration.outputHighWaterByteCount
        self.facilities = facilities
        (writeConcern, weakestConcern) = (configuration.writeConcern, configuration.writeConcern)
        writes = WriteTrail(at: facilities.replica)
        writes.includesDirectWrites = configuration.writeConcern.demandsOwners
        (now, keySpace) = (
            connection.openedAt, configuration.dialect == .memcached ? configuration.itemKeySpace : .zero
        )
        random = SeededRandom(
            seed: facilities.nodeSeed ^ UInt64(connection.id) ^ connection.openedAt.milliseconds << 20)
        become(facilities.users == nil ? .everybody : facilities.users?.anonymousUser)
    }

    /// Sets the client's user, and with it the client's permissions.
    mutating func become(_ user: User?) {
        self.user = user
        if user != nil { anonymousCommandCount = 0 }
        isRestricted = !(user?.mayDoEverything ?? false)
    }

    mutating func setFrugal(_ isFrugal: Bool) {
        let usual = configuration.outputHighWaterByteCount
        outputHighWaterByteCount = isFrugal ? min(usual, Self.frugalOutputByteCount) : usual
    }

    /// Resets the per-command state for a new command.
    @inline(__always)
    mutating func beginCommand(number: UInt64, in frame: BinaryFrame?, at start: WallTime) {
        if isRestricted, user == nil { anonymousCommandCount += 1 }
        (now, commandNumber, latestCommand) = (start, number, CommandPlace())
        (scriptNanoseconds, transactionEvents) = (0, nil)
        if mutedCommandCount > 0 {
            if mutedCommandCount < .max { mutedCommandCount -= 1 }
            reply.mute()
        }
        (isSilent, binaryFrame) = (false, frame)
    }

    /// Ends a blocking command without an attempt, so that a client that has gone takes no element; returns whether it was one.
    mutating func skipIfBlocking(_ request: RESPRequest, in table: CommandTable) -> Bool {
        guard table.specification(of: request)?.flags.contains(.blocks) == true else { return false }
        reply.writeNullArray()
        return true
    }

    /// Hands a command the answers to its requests; returns what it needs next, or `nil` after writing its error.
    mutating func goOn(_ continuation: CommandContinuation, after answers: [CacheAnswer], isUpdate: Bool?)
        -> CommandOutcome?
    {
        do throws(CommandError) {
            guard let isUpdate else { return try continuation(answers, &self) }
            if let error = CommandError(failuresOf: answers, isUpdate: isUpdate) { throw error }
            return try continuation(configuration.dialect == .memcached ? answers.asItems : answers, &self)
        } catch {
            write(error)
            return nil
        }
    }

    /// Hands a command the result of its cluster query; returns what the command needs next, or `nil` after writing its error.
    mutating func goOn(
        _ continuation: ClusterQueryContinuation, after result: Result<ClusterQueryResults, OperationFailure>
    ) -> CommandOutcome? {
        do throws(CommandError) {
            switch result {
            case .success(let findings): return try continuation(findings, &self)
            case .failure(let failure): throw CommandError(failure, isUpdate: false)
            }
        } catch {
            write(error)
            return nil
        }
    }

    /// Resets the connection state for `RESET`; returns the subscriptions that this ends.
    mutating func reset() -> [SubscriptionChange] {
        name = []
        transaction = Transaction()
        tracking = Tracking()
        keySpace = .zero
        writeConcern = configuration.writeConcern
        mutedCommandCount = 0
        reply.unmute()
        become(facilities.users == nil ? .everybody : facilities.users?.anonymousUser)
        let changes = unsubscribeFromAll()
        reply.version = .two
        return changes
    }

    /// Whether the client is in RESP2 subscriber mode, which allows few commands because messages look like replies.
    var isListeningOnly: Bool { !subscriptions.isEmpty && reply.version == .two }

    /// Whether the client has asked for nothing that changes what a command does or answers.
    @inline(__always)
    var actsPlainly: Bool { !isRestricted && keySpace == .zero && actsDirectly }

    /// Whether no ``Supervision`` reason or `NOLOOP` tracking keeps the session from executing a request directly.
    @inline(__always)
    var decidesAtOnce: Bool {
        facilities.supervision.isIdle && !tracking.excludesOwnChanges
    }

    /// Whether the read level is `one`, so that any single owner may answer a read.
    @inline(__always)
    var readsOneCopy: Bool { if case .one = configuration.readLevel { true } else { false } }

    /// Whether a permitted Redis command just runs and replies: no tracking, `MULTI`, subscription or muted reply is in effect.
    @inline(__always)
    var actsDirectly: Bool { tracking.mode == nil && actsDirectlyButForTracking }

    @inline(__always)
    var actsDirectlyButForTracking: Bool {
        !transaction.isQueueing
            && subscriptions.isEmpty && configuration.dialect == .redis && mutedCommandCount == 0
    }

    @inline(__always)
    var defaultTimeToLive: Duration? {
        guard keySpace != .zero, let own = configuration.keySpaceTimesToLive[keySpace.number] else {
            return configuration.defaultTimeToLive
        }
        return own
    }

    /// The expiry of a value that is stored without one.
    var defaultExpiry: EntryUpdate.ExpiryChange {
        defaultTimeToLive.map { .at(now + $0) } ?? .never
    }

    /// The expiry of a value that takes the place of another one and keeps its expiry.
    @inline(__always)
    var keptExpiry: EntryUpdate.ExpiryChange {
        guard let timeToLive = defaultTimeToLive else { return .keep }
        return .keepOrBegin(at: now + timeToLive)
    }

    /// Reads `key` at the configured level.
    func read(_ key: [UInt8]) -> CacheRequest {
        .read(key: key, level: configuration.readLevel)
    }

    /// Makes `update` with the connection's concern.
    func change(_ update: EntryUpdate) -> CacheRequest {
        .update(update, concern: writeConcern)
    }

    /// Whether a single primary can execute a ``SlotTransaction`` on these keys.
    func canDecideTogether(_ keys: [[UInt8]]) -> Bool {
        keys.count <= SlotTransaction.maximumStepCount && canDecideTogether(slots: KeySlot.all(of: keys))
    }

    /// The same for distinct slots.
    func canDecideTogether(slots: [KeySlot]) -> Bool {
        guard slots.count > 1, let replica = facilities.replica else { return true }
        return replica.decidesTogether(slots, under: replica.ownership)
    }

    /// Returns a request that executes `transaction` with the connection's concern.
    func decide(_ transaction: SlotTransaction) -> CacheRequest {
        .transaction(transaction, concern: writeConcern)
    }
}

/// Which client connection a session serves.
package struct ClientConnection: Hashable, Sendable {
    /// Different for every connection of a process; positive.
    package let id: Int64
    /// The address of the client, `host:port`.
    package let remoteAddress: String
    /// The address that the client connected to, `host:port`.
    package let localAddress: String
    /// When it connected.
    package let openedAt: WallTime

    /// The address of the client without its port.
    package var remoteHost: String {
        String(remoteAddress[..<(remoteAddress.lastIndex(of: ":") ?? remoteAddress.endIndex)])
    }

    package init(id: Int64, remoteAddress: String, localAddress: String, openedAt: WallTime) {
        precondition(id > 0, "a connection's number is not positive: \(id)")
        self.id = id
        self.remoteAddress = remoteAddress
        self.localAddress = localAddress
        self.openedAt = openedAt
    }
}
