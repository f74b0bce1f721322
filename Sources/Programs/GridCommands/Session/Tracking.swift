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

    /// `nil` when the client keeps nothing.
    var mode: Mode?
    /// Those of a broadcast, which has at least the empty one.
    package internal(set) var prefixes: [[UInt8]] = []
    /// The number of the connection that is told in place of this one.
    var redirection: Int64?
    /// Whether the client asked not to be told of its own changes.
    package internal(set) var excludesOwnChanges = false
    /// How many commands that read the client's scripts have called.
    package internal(set) var scriptedReadCount = 0
    /// Whether the client has made the exception of its mode for the next command that reads.
    var isException = false

    package var isOn: Bool { mode != nil }

    /// A script calls a command.
    mutating func noteScripted(_ request: RESPRequest) {
        guard CommandTable.standard.specification(of: request)?.flags.contains(.readsOnly) == true
        else { return }
        scriptedReadCount += 1
    }

    /// Whether the client keeps what the command reads that comes now.
    mutating func takeDecision() -> Bool {
        defer { isException = false }
        switch mode {
        case nil, .broadcast: return false
        case .everything: return true
        case .optIn: return isException
        case .optOut: return !isException
        }
    }

    /// Which connection is told: 0 for this one, −1 when the client keeps nothing.
    var toldConnection: Int64 { mode == nil ? -1 : redirection ?? 0 }

    /// The words of `CLIENT TRACKINGINFO`.
    var flags: [String] {
        guard let mode else { return ["off"] }
        let exception = mode == .optIn ? "caching-yes" : "caching-no"
        return ["on"] + (mode == .everything ? [] : [mode.rawValue]) + (isException ? [exception] : [])
            + (excludesOwnChanges ? ["noloop"] : [])
    }
}

/// A key that a client keeps in its own memory.
package struct TrackedKey: Hashable, Sendable {
    /// The name under which the cluster keeps it.
    package let name: [UInt8]
    /// The key as the client names it.
    package var key: [UInt8] { KeySpace.key(named: name) }

    /// Whether a script has declared it; such a key is given up again if the script reads nothing.
    package let isProvisional: Bool

    package init(name: [UInt8], isProvisional: Bool = false) {
        self.name = name
        self.isProvisional = isProvisional
    }
}

extension ClientState {
    /// The keys that `request` reads and the client keeps from now on.
    mutating func keysToTrack(of request: RESPRequest) -> [TrackedKey] {
        guard tracking.mode != nil, reply.version == .three || tracking.redirection != nil else { return [] }
        let isExecution = transaction.isQueueing && request.isKeyword("EXEC", at: 0)
        let keys = (isExecution ? transaction.queue : [request]).flatMap { request in
            let isScript =
                !isExecution && CommandTable.standard.specification(of: request)?.keys.isOfScript == true
            return CommandTable.standard.keysRead(by: request).map {
                TrackedKey(name: keySpace.name(of: $0), isProvisional: isScript)
            }
        }
        guard !keys.isEmpty, tracking.takeDecision() else { return [] }
        return keys
    }
}

extension CommandTable {
    fileprivate func keysRead(by request: RESPRequest) -> [[UInt8]] {
        guard let command = specification(of: request),
            command.flags.contains(.readsOnly) || command.topics.contains(.scripting)
        else { return [] }
        return command.keys.indices(in: request).map { request.bytes(at: $0) }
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
