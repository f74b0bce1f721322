package import GridDeterminism
package import GridVersioning
package import GridWire

/// Tells a member that a key has changed of which it keeps a near copy.
package struct KeyInvalidation: Hashable, Sendable {
    /// The stable hash of the key.
    package let keyHash: UInt64
    /// The new version of the key; a fresh stamp if the key was evicted or is no longer tracked.
    package let version: Version

    /// How many invalidations one message may carry.
    package static let maximumCount = 1_024

    package init(keyHash: UInt64, version: Version) {
        self.keyHash = keyHash
        self.version = version
    }
}

/// A message of the kind `keyInvalidations`.
///
///     ┌───────┬─────────────────────────┬────────┬────────┬───────────┐
///     │ count │ for each: hash, version │ stream │ number │ lease end │
///     └───────┴─────────────────────────┴────────┴────────┴───────────┘
///
/// A hash has 64 bits, a version 96, the stream 32, and the number and the lease end 64 each; a lease end of 0 means none.
package struct InvalidationMessage: Hashable, Sendable {
    /// Where a message stands among those from one member to another.
    package struct Position: Hashable, Sendable {
        /// The number of the sender's outbox.
        package let stream: UInt32
        /// One more than that of the message before, unless invalidations were dropped in between.
        package let number: UInt64

        package init(stream: UInt32, number: UInt64) {
            self.stream = stream
            self.number = number
        }

        package func follows(_ other: Position) -> Bool {
            stream == other.stream && number == other.number &+ 1
        }
    }

    package let invalidations: [KeyInvalidation]
    package let position: Position
    /// The lease end that the receiver asked for; this message and earlier ones have all invalidations from before that renewal.
    package let leaseEnd: Instant?
    /// Whether the sender is to ask for an acknowledgement after it; this is not a part of the message.
    package var needsAcknowledgement = false
}

extension WireWriter {
    package mutating func write(_ message: InvalidationMessage) {
        writeCount(message.invalidations.count)
        for piece in message.invalidations {
            write(piece.keyHash)
            write(piece.version)
        }
        let position = message.position
        write(position.stream)
        write(position.number, message.leaseEnd?.nanoseconds ?? 0)
    }
}

extension WireReader {
    @_lifetime(self: copy self)
    package mutating func readInvalidationMessage() throws(WireError) -> InvalidationMessage {
        var invalidations: [KeyInvalidation] = []
        for _ in 0..<(try readCount(of: "news of changes", maximum: KeyInvalidation.maximumCount)) {
            invalidations.append(KeyInvalidation(keyHash: try readUInt64(), version: try readVersion()))
        }
        let position = InvalidationMessage.Position(stream: try readUInt32(), number: try readUInt64())
        let end = try readUInt64()
        return InvalidationMessage(
            invalidations: invalidations, position: position,
            leaseEnd: end == 0 ? nil : Instant(nanoseconds: end))
    }
}
