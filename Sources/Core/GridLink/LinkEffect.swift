package import GridDeterminism
package import GridIdentity

/// Names one connection for as long as its ``LinkTable`` knows it.
package struct LinkID: Hashable, Sendable {
    package let rawValue: UInt64

    package init(rawValue: UInt64) {
        self.rawValue = rawValue
    }

    /// A small index that is unique among the table's current links, which the driver can use for its own tables.
    package var place: Int { Int(rawValue & 0xFFFF_FFFF) }
}

/// What a link table wants from the driver.
package enum LinkEffect: Hashable, Sendable {
    /// Connect to the address, then report `opened` or `closed`.
    indirect case open(LinkID, NodeAddress)
    /// Send these bytes, in order, after all earlier ones.
    case write(LinkID, [UInt8])
    /// Send these bytes as one datagram, beside the stream; only where the driver has offered datagrams.
    case sendDatagram(LinkID, [UInt8])
    /// Close the connection, sending what was written before. It is not reported as closed.
    case close(LinkID)
    /// Pass this report on to the operator.
    indirect case report(LinkReport)
}

/// A connection that ended without this node having asked for it.
package struct LostLink: Hashable, Sendable {
    /// Why a link was lost.
    package enum Reason: Hashable, Sendable {
        /// The connection could not be made, or was closed by the peer.
        case disconnected
        /// The peer's machine refused or reset the connection, as it does when a process has ended.
        case reset
        /// The handshake took too long.
        case handshakeTimedOut
        /// Messages were sent, and nothing arrived from the peer within the silence limit.
        case silent
        /// The peer turned this node down.
        case refused(LinkRefusal)
        /// The peer sent bytes that are not frames.
        case damaged
    }

    package let link: LinkID
    package let address: NodeAddress
    package let reason: Reason
    /// Whether messages may have reached the peer.
    package let wasEstablished: Bool
    /// Whether this node opened the connection; otherwise ``address`` is only what the peer claimed.
    package let isDialled: Bool
    /// Since when the peer counts as silent; `nil` unless the connection was established and waited for an answer.
    package let silentSince: Instant?
}

/// Counts of the messages, connections and datagrams that were refused or dropped in a ``LinkTable``.
package struct LinkStatistics: Hashable, Sendable {
    /// Messages for which there was no room, because the peer did not take the earlier ones.
    package var refusedMessageCount: UInt64 = 0
    /// Connections that were closed because the peer sent bytes which are not messages.
    package var damagedLinkCount: UInt64 = 0
    /// Attempts to connect that the other side turned down.
    package var refusedAttemptCount: UInt64 = 0
    /// Datagrams that were dropped because they are not messages.
    package var damagedDatagramCount: UInt64 = 0
    /// Datagrams that were dropped because they came before the handshake was done.
    package var earlyDatagramCount: UInt64 = 0

    package init() {}
}

/// The limits and timeouts of a ``LinkTable``.
package struct LinkConfiguration: Hashable, Sendable {
    /// How long connecting and the handshake together may take.
    package var connectTimeout: Duration = .seconds(2)
    /// How long sent messages may stay without any sign of life before the connection counts as broken.
    package var silenceLimit: Duration = .seconds(5)
    /// How long to wait after the first failed attempt; doubles up to ``maximumRetryDelay``.
    package var minimumRetryDelay: Duration = .milliseconds(100)
    package var maximumRetryDelay: Duration = .seconds(2)
    /// At how many waiting bytes further messages are refused while the connection is being made.
    package var maximumQueuedByteCount = 1 << 20
    /// At how many waiting bytes further messages other than answers are refused on an established connection to a slow peer.
    package var maximumOutputByteCount = 16 << 20
    /// At how many waiting bytes further answers are refused.
    ///
    /// The limit is higher than for other messages, because the requester cannot know how large the answers will be, and would
    /// wait in vain for one that is refused.
    package var maximumAnswerByteCount = 64 << 20
    /// The largest message that is accepted.
    package var maximumPayloadByteCount = 32 << 20

    package init() {}
}
