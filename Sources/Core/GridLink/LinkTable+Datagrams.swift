import GridCollections
import GridDeterminism
import GridWire

/// Datagrams beside the stream of a connection, where the transport has them.
///
/// A message in a datagram does not wait for the retransmission of earlier ones. It may be lost, duplicated or reordered,
/// so only lanes that tolerate this use datagrams. Handshakes, pings and pongs stay on the stream.
extension LinkTable {
    /// The connection carries datagrams of up to `byteCount` bytes from now on; 0 for none.
    ///
    /// A transport with datagrams calls this for every connection, and again when the size changes. It queues only a few
    /// datagrams and drops the others, because their content is soon out of date.
    package mutating func offerDatagrams(upTo byteCount: Int, on link: LinkID) {
        precondition(byteCount >= 0, "no datagram has \(byteCount) bytes")
        guard lane.bearsLoss else { return }
        _ = links.update(link.key) { $0.maximumDatagramByteCount = byteCount }
    }

    /// Sends a message as a datagram; returns `false` when the connection takes none of its size.
    mutating func sendDatagram(
        kind: UInt8, on link: LinkID, unansweredSince now: Instant?, into effects: inout [LinkEffect],
        _ payload: (inout WireWriter) -> Void
    ) -> Bool {
        let limit = links.read(link.key) { $0.phase.isEstablished ? $0.maximumDatagramByteCount : 0 } ?? 0
        guard limit > 0 else { return false }
        var writer = WireWriter()
        writer.writeFrame(kind: kind, payload)
        guard writer.count <= limit else { return false }
        effects.append(.sendDatagram(link, writer.takeBytes()))
        if let now {
            _ = links.update(link.key) { $0.noteMessage(at: now) }
            watch(link)
        }
        return true
    }

    /// Whether a datagram that arrived on `link` may be read, which requires that the handshake is done.
    ///
    /// A datagram may overtake the welcome, so an early one is not the peer's fault.
    package mutating func takesDatagram(on link: LinkID) -> Bool {
        let isEstablished = links.read(link.key) { $0.phase.isEstablished }
        if isEstablished == false { statistics.earlyDatagramCount += 1 }
        return isEstablished ?? false
    }

    /// Records that a valid datagram has arrived, which shows that the peer is alive.
    package mutating func heardDatagram(on link: LinkID) {
        _ = links.update(link.key) { $0.noteSignOfLife() }
    }

    /// A datagram was dropped because it is not a message; the connection stays.
    package mutating func droppedDatagram() { statistics.damagedDatagramCount += 1 }
}
