package import GridDeterminism
import GridIdentity

/// The `CLIENT TRACKING` settings of a connection, which decide for which keys the client gets invalidations.
///
/// Source: redis.io, "Client-side caching in Redis".
package struct Tracking: Hashable, Sendable {
    enum Mode: String, Hashable, Sendable {
        case everything = ""
        /// Only what is read right after `CLIENT CACHING YES`.
        case optIn = "optin"
        /// All but what is read right after `CLIENT CACHING NO`.
        case optOut = "optout"
        /// All keys that begin with one of the ``prefixes``, whether or not the client has read them.
        case broadcast = "bcast"
    }

    /// The command to which a `CLIENT CACHING` override applies.
    enum Exception: Hashable, Sendable {
        case next, current
    }

    /// `nil` while tracking is off.
    var mode: Mode?
    /// The prefixes in broadcast mode; just the empty prefix if the client named none.
    package internal(set) var prefixes: [[UInt8]] = []
    /// The ID of the connection that receives the invalidations instead of this one.
    var redirection: Int64?
    /// Whether the client asked not to be told of its own changes.
    package internal(set) var excludesOwnChanges = false
    var exception: Exception?

    package var isOn: Bool { mode != nil }

    /// Whether tracking is on and has no part in the client's next command, if that is a write.
    var ignoresWrites: Bool { isOn && mode != .broadcast && !excludesOwnChanges && exception == nil }

    /// Notes the start of a command that is not queued; as in Redis, an override outlasts `CLIENT` and covers a whole transaction.
    mutating func noteBeginning(of request: RESPRequest) {
        guard exception == .next else { return exception = nil }
        if !request.isKeyword("CLIENT", at: 0), !request.isKeyword("MULTI", at: 0) { exception = .current }
    }

    /// Whether the client caches what the current command reads.
    fileprivate var coversReads: Bool {
        switch mode {
        case nil, .broadcast: false
        case .everything: true
        case .optIn: exception != nil
        case .optOut: exception == nil
        }
    }

    /// The reply to `CLIENT GETREDIR`: the ID of the redirection target, 0 without one, or −1 while tracking is off.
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

    /// Wraps `outcome` so that the keys which `requests` read are tracked before they are read.
    func trackingReads(of requests: [RESPRequest], before outcome: CommandOutcome) -> CommandOutcome {
        guard tracksReads else { return outcome }
        let keys = requests.flatMap { namesRead(by: $0) }.map { TrackedKey(name: $0) }
        return keys.isEmpty ? outcome : .track(keys, then: outcome)
    }
}

/// The delivery of invalidations to tracking clients.
extension CommandSession {
    package var tracking: Tracking { client.tracking }

    /// Sends the client an invalidation.
    ///
    /// An invalidation that arrives during a command is sent after the reply, because the reply may predate the change.
    package mutating func push(_ invalidation: Invalidation) {
        // A client may redirect only to connections of its own user, so that it cannot flood those of other users.
        guard invalidation.redirectingUser.map({ $0 == client.user?.name }) ?? true else { return }
        client.heldPushes.hold(invalidation)
        if !isWithinCommand, !client.reply.isMuted { client.writeInvalidations() }
    }
}

extension ClientState {
    /// Writes the invalidations that were held back until the end of a command.
    mutating func writeInvalidations() {
        for invalidation in heldPushes.takeInvalidations() {
            if invalidation.redirectingUser != nil { write(invalidation) } else { hear(invalidation) }
        }
    }

    /// Delivers an invalidation of keys that this connection tracks, to the connection itself or to its redirection target.
    fileprivate mutating func hear(_ invalidation: Invalidation) {
        // A broadcast prefix may cover keys whose names this user must not see.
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

    /// Writes an invalidation; RESP2 sends it as a pub/sub message, which only a subscribed connection can tell from a reply.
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
