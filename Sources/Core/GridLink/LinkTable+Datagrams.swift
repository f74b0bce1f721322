import GridCollections
import GridDeterminism
import GridWire

/// Datagrams beside the stream of a connection, where the transport has them.
///
/// A message that fits into one does not wait for what was lost before it. It may be lost itself, arrive twice, or
/// overtake others, so only lanes whose messages bear that use datagrams. Handshakes and signs of life stay on the
/// stream.
extension LinkTable {
    /// The connection carries datagrams of up to `byteCount` bytes from now on; 0 for none.
    ///
    /// A transport that has datagrams says so for every connection, and again when their size changes. It keeps few of
    /// them waiting and drops the others: what is said in them is soon out of date.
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

    /// Whether a datagram that arrived on `link` may be read: nothing is believed before the handshake is done.
    ///
    /// The welcome may be overtaken by what was said after it, so an early datagram is no fault of the peer.
    package mutating func takesDatagram(on link: LinkID) -> Bool {
        let isEstablished = links.read(link.key) { $0.phase.isEstablished }
        if isEstablished == false { statistics.earlyDatagramCount += 1 }
        return isEstablished ?? false
    }

    /// A datagram was readable: the peer lives.
    package mutating func heardDatagram(on link: LinkID) {
        _ = links.update(link.key) { $0.noteSignOfLife() }
    }

    /// A datagram was dropped because it is not a message; the connection stays.
    package mutating func droppedDatagram() { statistics.damagedDatagramCount += 1 }
}
