import GridDeterminism
import GridIdentity
import GridLink
import GridStore
import GridVersioning
import GridWire

/// Brings flush fences to the members that missed a flush: those that were cut off, and those that join later.
///
/// When membership gossip arrives on a connection, this node replies with the fences, unless it has sent them on it before.
struct FenceGossip: Sendable {
    /// Refused fences are retried later if they are less than this far ahead of the clock.
    private static let retryWindow = Duration.seconds(60)

    private var told = ToldLinks<UInt64>()
    /// Fences that were refused, because the clock here is behind.
    private var deferred: FlushFences?

    mutating func exchange(
        of replica: Replica, on link: LinkID, through links: inout LinkTable, at now: Moment
    ) {
        if let fences = deferred, fences.latest.wall <= now.wall + replica.clock.maximumOffset {
            deferred = nil
            receive(fences, at: replica, now: now)
        }
        let revision = replica.store.flushRevision
        guard revision != 0 else { return }
        told.tell(revision, kind: Node.MessageKind.fences, on: link, through: &links) {
            $0.write(replica.store.flushFences)
        }
    }

    mutating func receive(_ fences: FlushFences, at replica: Replica, now: Moment) {
        if !replica.raise(fences, at: now.wall), fences.latest.wall < now.wall + Self.retryWindow {
            deferred = fences
        }
    }
}

extension WireWriter {
    /// Writes a count, and for each database the stamp of its latest flush in 64 bits, or zero.
    mutating func write(_ fences: FlushFences) {
        writeCount(fences.stamps.count)
        for stamp in fences.stamps { write(stamp.packed) }
    }
}

extension WireReader {
    /// Reads flush fences, and skips those of databases that only a newer release has.
    @_lifetime(self: copy self)
    mutating func readFlushFences() throws(WireError) -> FlushFences {
        var stamps = [HybridTimestamp](repeating: .zero, count: KeySpace.count)
        for number in 0..<(try readCount(of: "fences", maximum: 256)) {
            let stamp = HybridTimestamp(packed: try readUInt64())
            if number < stamps.count { stamps[number] = stamp }
        }
        return FlushFences(stamps: stamps)
    }
}
