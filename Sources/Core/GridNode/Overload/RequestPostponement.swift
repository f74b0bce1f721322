import GridDeterminism
import GridLink
import GridReplication
import GridVersioning

/// The one rule for which reads of a peer get no value at their first attempt; see ``GridReplication/RequestSize``.
///
/// The reply costs a few bytes, and a peer that still waits begins the read again. Silence would be cheaper for a late read, but
/// then a wrong clock could fail every read.
struct RequestPostponement {
    /// A value up to this length is sent unless its read is late.
    static let smallByteCount = 4 << 10
    /// A longer value is never sent at the first attempt.
    private static let largeByteCount = 256 << 10
    /// From so many unsent bytes on a connection only small values are sent on it.
    private static let backlogByteCount = 1 << 20

    let readTimeout: Duration

    /// Whether the sender has probably given up the reads of a message, which then get no value, however small.
    @inline(__always)
    func isLate(_ message: PeerMessage, at wall: WallTime) -> Bool {
        wall > message.header.clock.wall + readTimeout
    }

    static func isTooLarge(byteCount: Int, on link: LinkID, of links: borrowing LinkTable) -> Bool {
        byteCount > largeByteCount
            || byteCount > smallByteCount && links.byteCountBeforeAnswer(on: link) >= backlogByteCount
    }
}
