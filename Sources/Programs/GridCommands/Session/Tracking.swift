package import GridDeterminism
import GridIdentity

/// Which of the keys that a client reads it keeps in its own memory, so that it has to be told when they change.
///
/// Source: redis.io, "Client-side caching in Redis".
package struct Tracking: Hashable, Sendable {
    enum Mode: String, Hashable, Sendable {
        case everything = ""
        /// Only what is read right after `CLIENT CACHING YES`.
        case optIn = "optin"
        /// All but what is read right after `CLIENT CACHING NO`.
        case optOut = "optout"
        /// All that begin with one of some prefixes, whoever reads them.
        case broadcast = "bcast"
    }

    /// For which command the client has made the exception of its mode, with `CLIENT CACHING`.
    enum Exception: Hashable, Sendable {
        case next, current
    }

    /// `nil` when the client keeps nothing.
    var mode: Mode?
    /// Those of a broadcast, which has at least the empty one.
    package internal(set) var prefixes: [[UInt8]] = []
    /// The number of the connection that is told in place of this one.
    var redirection: Int64?
    /// Whether the client asked not to be told of its own changes.
    package internal(set) var excludesOwnChanges = false
    var exception: Exception?

    package var isOn: Bool { mode != nil }

    /// Notes a command that is not queued; as in Redis, an exception outlasts `CLIENT` and covers a whole transaction.
    mutating func noteBeginning(of request: RESPRequest) {
        guard exception == .next else { return exception = nil }
        if !request.isKeyword("CLIENT", at: 0), !request.isKeyword("MULTI", at: 0) { exception = .current }
    }

    /// Whether the client keeps what the current command reads.
    fileprivate var coversReads: Bool {
        switch mode {
        case nil, .broadcast: false
        case .everything: true
        case .optIn: exception != nil
        case .optOut: exception == nil
        }
    }

    /// Which connection is told: 0 for this one, −1 when the client keeps nothing.
    var toldConnection: Int64 { mode == nil ? -1 : redirection ?? 0 }

    /// The words of `CLIENT TRACKINGINFO`.
    var flags: [String] {
        guard let mode else { return ["off"] }
        let caching = mode == .optIn ? "caching-yes" : "caching-no"
        return ["on"] + (mode == .everything ? [] : [mode.rawValue]) + (exception != nil ? [caching] : [])
            + (excludesOwnChanges ? ["noloop"] : [])
    }
}

/// A key that a client keeps in its own memory.
package struct TrackedKey: Hashable, Sendable {
    /// The name under which the cluster keeps it.
    package let name: [UInt8]
    /// The key as the client names it.
    package var key: [UInt8] { KeySpace.key(named: name) }
    /// When its entry expires, if that was read before the tracking began.
    package let expiry: WallTime?

    package init(name: [UInt8], expiry: WallTime? = nil) { (self.name, self.expiry) = (name, expiry) }
}

extension ClientState {
    /// Whether the keys that the current command reads are tracked.
    var tracksReads: Bool { tracking.coversReads && (reply.version == .three || tracking.redirection != nil) }

    /// The names of the keys that `request` reads; those of a script are found by a ``ReadJournal``.
    func namesRead(by request: RESPRequest) -> [[UInt8]] {
        guard let command = CommandTable.standard.specification(of: request),
            command.flags.contains(.readsOnly), !command.keys.isOfScript
        else { return [] }
        return command.keys.indices(in: request).map { keySpace.name(of: request.bytes(at: $0)) }
    }

    /// Has the keys tracked that `requests` read, before `outcome` reads them.
    func trackingReads(of requests: [RESPRequest], before outcome: CommandOutcome) -> CommandOutcome {
        guard tracksReads else { return outcome }
        let keys = requests.flatMap { namesRead(by: $0) }.map { TrackedKey(name: $0) }
        return keys.isEmpty ? outcome : .track(keys, then: outcome)
    }
}

/// What clients are told of the keys that they keep.
extension CommandSession {
    package var tracking: Tracking { client.tracking }

    /// Tells the client that keys have changed which it keeps.
    ///
    /// What it hears while a command is carried out comes after the reply, which may be older than the change.
    package mutating func push(_ invalidation: Invalidation) {
        // Nobody may fill the connections of other users.
        guard invalidation.redirectingUser.map({ $0 == client.user?.name }) ?? true else { return }
        heldPushes.hold(invalidation)
        if !isWithinCommand, !client.reply.isMuted { writeInvalidations() }
    }

    /// Writes what waited for the end of a command.
    mutating func writeInvalidations() { client.receive(heldPushes.takeInvalidations()) }
}

extension ClientState {
    fileprivate mutating func receive(_ invalidations: [Invalidation]) {
        for invalidation in invalidations {
            if invalidation.redirectingUser != nil { write(invalidation) } else { hear(invalidation) }
        }
    }

    /// Tells of keys that this connection tracks, here or where it has asked for that.
    fileprivate mutating func hear(_ invalidation: Invalidation) {
        // A prefix may cover keys whose names are not for this user.
        var told = Invalidation(of: invalidation.keys?.filter { user?.mayUse(key: $0) ?? false })
        guard tracking.mode != nil, told.keys != [] else { return }
        guard let target = tracking.redirection else { return write(told) }
        told.redirectingUser = user?.name
        if let receiver = facilities.trackers[target] {
            receiver(told)
        } else if reply.version == .three {
            reply.beginPush(count: 2)
            reply.writeBulk("tracking-redir-broken")
            reply.writeInteger(target)
        }
    }

    /// In version 2 of the protocol it is a message, which only a connection that listens can tell from a reply.
    fileprivate mutating func write(_ invalidation: Invalidation) {
        guard reply.version == .three || invalidation.redirectingUser != nil && isListeningOnly else {
            return
        }
        let words = reply.version == .three ? ["invalidate"] : ["message", "__redis__:invalidate"]
        reply.beginPush(count: words.count + 1)
        for word in words { reply.writeBulk(word) }
        guard let keys = invalidation.keys else { return reply.writeNull() }
        reply.beginArray(count: keys.count)
        for key in keys { reply.writeBulk(key) }
    }
}
