import GridIdentity

/// Which of the keys that a client reads it keeps in its own memory, so that it has to be told when they change.
///
/// Source: redis.io, "Client-side caching in Redis".
struct Tracking: Hashable, Sendable {
    enum Mode: String, Hashable, Sendable {
        case everything = ""
        /// Only what is read right after `CLIENT CACHING YES`.
        case optIn = "optin"
        /// All but what is read right after `CLIENT CACHING NO`.
        case optOut = "optout"
    }

    /// `nil` when the client keeps nothing.
    var mode: Mode?
    /// Whether the client asked not to be told of its own changes; it is told all the same, which does no harm.
    var excludesOwnChanges = false
    /// Whether the client has made the exception of its mode for the next command that reads.
    var isException = false

    /// Whether the client keeps what the command reads that comes now.
    mutating func takeDecision() -> Bool {
        defer { isException = false }
        switch mode {
        case nil: return false
        case .everything: return true
        case .optIn: return isException
        case .optOut: return !isException
        }
    }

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
    package let key: [UInt8]
}

extension ClientState {
    /// The keys that `request` reads and the client keeps from now on.
    mutating func keysToTrack(of request: RESPRequest) -> [TrackedKey] {
        guard tracking.mode != nil, reply.version == .three else { return [] }
        let isExecution = transaction.isQueueing && request.isKeyword("EXEC", at: 0)
        let keys = (isExecution ? transaction.queue : [request]).flatMap { request in
            CommandTable.standard.keysRead(by: request).map {
                TrackedKey(name: keySpace.name(of: $0), key: $0)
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
    /// Tells the client that keys have changed which it keeps; `nil` stands for all.
    ///
    /// What it hears while a command is carried out comes after the reply, which may be older than the change.
    package mutating func invalidate(_ keys: [[UInt8]]?) {
        invalidations.append(keys)
        if !isWithinCommand { writeInvalidations() }
    }

    /// Writes what waited for the end of a command.
    mutating func writeInvalidations() {
        defer { invalidations = [] }
        guard client.tracking.mode != nil, client.reply.version == .three else { return }
        for keys in invalidations {
            client.reply.beginPush(count: 2)
            client.reply.writeBulk("invalidate")
            guard let keys else {
                client.reply.writeNull()
                continue
            }
            client.reply.beginArray(count: keys.count)
            for key in keys { client.reply.writeBulk(key) }
        }
    }
}
