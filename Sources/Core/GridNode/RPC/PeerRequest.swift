import GridCollections
import GridDeterminism
import GridLink
import GridReplication

/// One request to a peer, until it is answered, fails or is given up.
struct PeerRequest: Sendable {
    typealias Key = GenerationalTable<PeerRequest>.Key

    var link: LinkID
    let purpose: Purpose
    let sentAt: Instant
}

/// What is known of a message of a peer before its content is read.
struct PeerMessage {
    let kind: UInt8
    let header: DataHeader
    let link: LinkID
    /// Whether the sender's clock is not too far ahead.
    let isClockAcceptable: Bool
}
