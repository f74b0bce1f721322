package import GridDeterminism
import GridIdentity
package import GridLink
package import GridWire

/// A state machine that talks to peers over the connections of one lane.
///
/// The driver reports what happens to connections. This protocol handles what is the same for every lane (reading frames,
/// handshakes and supervision), so the state machine sees only messages and lost connections.
package protocol LinkOwner: ~Copyable {
    associatedtype Effects: LinkEffects

    var links: LinkTable { get set }

    // These methods have one implementation for all state machines. As requirements they are specialised for each; as mere
    // extension methods, every driver would call them unspecialised.

    mutating func accept(_ peer: AcceptedPeer, at now: Moment, into effects: inout Effects) -> LinkID
    mutating func opened(_ link: LinkID, at now: Moment, into effects: inout Effects)
    mutating func closed(
        _ link: LinkID, reason: LostLink.Reason, at now: Moment, into effects: inout Effects)
    mutating func receive(_ bytes: Span<UInt8>, on link: LinkID, at now: Moment, into effects: inout Effects)
    mutating func receiveDatagram(
        _ bytes: Span<UInt8>, on link: LinkID, at now: Moment, into effects: inout Effects)

    /// Handles one message.
    ///
    /// - Throws: ``WireError`` when the payload is malformed; the connection is closed then, unless the message
    ///   came as a datagram.
    mutating func receiveMessage(
        kind: UInt8, _ payload: Span<UInt8>, on link: LinkID, at now: Moment, into effects: inout Effects
    ) throws(WireError)

    /// Handles a lost connection; the peer may or may not have received the requests on it that have no answer.
    mutating func linkWasLost(_ lost: LostLink, at now: Moment, into effects: inout Effects)
}

/// Effects that include those of a ``LinkTable``.
package protocol LinkEffects {
    var links: [LinkEffect] { get set }
}

extension LinkOwner where Self: ~Copyable {
    /// Takes over a connection whose hello was accepted.
    package mutating func accept(_ peer: AcceptedPeer, at now: Moment, into effects: inout Effects) -> LinkID
    {
        let link = links.accept(peer, at: now.instant, into: &effects.links)
        receive(peer.remainder.span, on: link, at: now, into: &effects)
        return link
    }

    /// Starts the handshake on an outgoing connection that has been opened.
    package mutating func opened(_ link: LinkID, at now: Moment, into effects: inout Effects) {
        links.opened(link, at: now.instant, into: &effects.links)
        links.flush(into: &effects.links)
    }

    /// Handles a connection that has ended, or could not be made.
    package mutating func closed(
        _ link: LinkID, reason: LostLink.Reason, at now: Moment, into effects: inout Effects
    ) {
        guard let lost = links.closed(link, reason: reason, at: now.instant) else { return }
        linkWasLost(lost, at: now, into: &effects)
        links.flush(into: &effects.links)
    }

    /// Handles untrusted bytes from a connection.
    package mutating func receive(
        _ bytes: Span<UInt8>, on link: LinkID, at now: Moment, into effects: inout Effects
    ) {
        guard var decoder = links.beginReceiving(bytes, on: link, at: now.instant) else { return }
        do throws(WireError) {
            var hasMore = true
            while hasMore {
                let isHandled: Void? = try decoder.withNextFrame { (kind, payload) throws(WireError) in
                    try receiveFrame(kind: kind, payload, on: link, at: now, into: &effects)
                }
                hasMore = isHandled != nil && links.goesOnReceiving(on: link)
            }
            links.finishReceiving(decoder, on: link, at: now.instant)
        } catch {
            if let lost = links.lose(link, reason: .damaged, at: now.instant, into: &effects.links) {
                linkWasLost(lost, at: now, into: &effects)
            }
        }
        links.flush(into: &effects.links)
    }

    /// Handles an untrusted datagram, which may be late or a duplicate.
    package mutating func receiveDatagram(
        _ bytes: Span<UInt8>, on link: LinkID, at now: Moment, into effects: inout Effects
    ) {
        guard links.takesDatagram(on: link) else { return }
        do throws(WireError) {
            let frame = try DatagramFrame(bytes)
            guard frame.kind >= HandshakeKind.firstUpperKind else {
                throw .invalidValue(field: "kind of a datagram", value: UInt64(frame.kind))
            }
            links.heardDatagram(on: link)
            try receiveMessage(kind: frame.kind, frame.payload, on: link, at: now, into: &effects)
        } catch {
            links.droppedDatagram()
        }
        links.flush(into: &effects.links)
    }

    private mutating func receiveFrame(
        kind: UInt8, _ payload: Span<UInt8>, on link: LinkID, at now: Moment, into effects: inout Effects
    ) throws(WireError) {
        guard kind < HandshakeKind.firstUpperKind else {
            // No other message is accepted before the handshake is done.
            guard links.takesMessages(on: link) else {
                throw .invalidValue(field: "frame before handshake", value: UInt64(kind))
            }
            return try receiveMessage(kind: kind, payload, on: link, at: now, into: &effects)
        }
        if kind == HandshakeKind.fragment, links.isEstablished(link) {
            return try receiveFragment(payload, on: link, at: now, into: &effects)
        }
        let lost = links.receiveHandshake(
            kind: kind, payload: payload, on: link, at: now.instant, into: &effects.links)
        if let lost { linkWasLost(lost, at: now, into: &effects) }
    }

    @inline(never)
    private mutating func receiveFragment(
        _ fragment: Span<UInt8>, on link: LinkID, at now: Moment, into effects: inout Effects
    ) throws(WireError) {
        var decoder = links.beginFragment(fragment, on: link)
        while links.contains(link) {
            let isHandled: Void? = try decoder.withNextFrame { (kind, payload) throws(WireError) in
                guard kind >= HandshakeKind.firstUpperKind else {
                    throw .invalidValue(field: "kind of a fragmented frame", value: UInt64(kind))
                }
                try receiveMessage(kind: kind, payload, on: link, at: now, into: &effects)
            }
            if isHandled == nil { break }
        }
        links.finishFragment(decoder, on: link)
    }
}
