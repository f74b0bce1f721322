internal import GridDeterminism
package import GridIdentity
package import GridLink
package import GridRuntime

/// Performs the link effects of one state machine over the connections of a ``Carrier``, on one loop, and reports what
/// happens to them.
///
/// Confined to the thread of its loop.
package final class LinkTransport: @unchecked Sendable {
    // `@unchecked Sendable`: a reference may be kept anywhere, but every use happens on the loop's thread, as the
    // streams and the loop check.
    // The properties used for every message skip exclusivity checks; that is safe because streams call back only from the loop.

    private let carrier: any Carrier
    private let loop: EventLoop
    private let connectTimeout: Duration
    /// How long a closing connection may take to send its last bytes, so that a hung peer cannot keep it open for ever.
    private let lingerTimeout: Duration
    @safe @exclusivity(unchecked) private var connections: ConnectionTable
    /// The closing connections that may still have output, by sequence number.
    private var closing: [UInt64: any PeerStream] = [:]
    private var closedCount: UInt64 = 0

    /// An outbound connection was established.
    package var onOpened: ((LinkID) -> Void)?
    /// Bytes arrived; they are valid during the call only.
    @safe @exclusivity(unchecked) package var onReceived: ((LinkID, Span<UInt8>) -> Void)?
    /// A datagram arrived beside the stream; it is valid during the call only.
    package var onDatagram: ((LinkID, Span<UInt8>) -> Void)?
    /// Another `byteCount` bytes of the written output have been sent to the peer.
    @safe @exclusivity(unchecked) package var onSent: ((LinkID, _ byteCount: Int) -> Void)?
    /// The link table has a problem to report to the operator.
    package var onReport: ((LinkReport) -> Void)?
    /// A connection ended because one side does not trust the other; ``onClosed`` follows.
    package var onDistrust: ((DistrustedPeer) -> Void)?
    /// A peer refuses this node's connections but accepts those of another protocol; ``onClosed`` came before.
    package var onForeignPeer: ((ForeignPeer) -> Void)?
    /// A connection failed or ended without the link table having closed it.
    package var onClosed: ((LinkID, LostLink.Reason) -> Void)?

    package init(
        _ carrier: any Carrier, on loop: EventLoop, connectTimeout: Duration,
        lingerTimeout: Duration = .seconds(2)
    ) {
        self.carrier = carrier
        self.loop = loop
        self.connectTimeout = connectTimeout
        self.lingerTimeout = lingerTimeout
        connections = ConnectionTable(within: loop.ration.budget)
    }

    /// The number of connections, including those that are closing.
    package var connectionCount: Int { connections.count + closing.count }

    /// The nodes that the peer's certificate names; `nil` if the connection uses no certificates.
    package func provenNames(on link: LinkID) -> [MemberURI]? { connections[link]?.stream.provenNames }

    /// The longest datagram that the connection takes beside its stream; 0 for none.
    package func maximumDatagramByteCount(on link: LinkID) -> Int {
        connections[link]?.stream.maximumDatagramByteCount ?? 0
    }

    /// Does what a link table asked for, in order.
    package func perform(_ effects: [LinkEffect]) {
        for effect in effects {
            switch effect {
            case .open(let link, let address):
                let stream = carrier.connect(to: address, on: loop, timeout: connectTimeout)
                serve(stream, as: link, at: address)
            case .write(let link, let bytes):
                connections.write(bytes, on: link)
            case .sendDatagram(let link, let bytes):
                connections[link]?.stream.writeDatagram(bytes)
            case .close(let link):
                if let stream = connections.remove(link) { end(stream) }
            case .report(let report):
                onReport?(report)
            }
        }
    }

    /// Sends what `effects` have written now instead of at the end of the loop's iteration.
    package func flush(after effects: [LinkEffect]) {
        for case .write(let link, _) in effects { connections[link]?.stream.flush() }
    }

    /// Serves an accepted connection as `link`.
    package func serve(_ stream: any PeerStream, as link: LinkID) {
        serve(stream, as: link, at: stream.remoteAddress)
    }

    private func serve(_ stream: any PeerStream, as link: LinkID, at address: NodeAddress?) {
        connections.insert(stream, as: link)
        // Strong captures, which the stream releases when it ends; one weak reference would slow down all reference counting of `self`.
        stream.onConnected = { [self] in onOpened?(link) }
        stream.onRead = { [self] bytes in onReceived?(link, bytes) }
        stream.onDatagram = { [self] bytes in onDatagram?(link, bytes) }
        stream.onSent = { [self] queuedByteCount in
            let byteCount = connections.noteSent(on: link, queuedByteCount: queuedByteCount)
            if byteCount > 0 { onSent?(link, byteCount) }
        }
        stream.onClosed = { [self] error in
            guard connections.remove(link) != nil else { return }
            var reason = LostLink.Reason.disconnected
            switch error {
            case .untrusted(let failure):
                onDistrust?(DistrustedPeer(failure: failure, address: address, hasConnected: false))
            case .connectionRefused:
                reason = .reset
                if let address { lookForForeignPeer(at: address) }
            case .connectionReset: reason = .reset
            default: break
            }
            onClosed?(link, reason)
        }
    }

    /// Checks whether a peer that refuses this node's connections accepts another transport protocol.
    ///
    /// These checks are rare, because the link table backs off after each refusal.
    private func lookForForeignPeer(at address: NodeAddress) {
        let ownProtocol = carrier.transportProtocol
        for other in TransportProtocol.allCases where other != ownProtocol {
            ProtocolInquiry.ask(for: other, at: address, on: loop) { [self] in
                onForeignPeer?(
                    ForeignPeer(address: address, ownProtocol: ownProtocol, peerProtocol: other))
            }
        }
    }

    /// Closes every connection at once, reporting none, and lets go of the callbacks.
    package func closeAll() {
        (onOpened, onReceived, onDatagram, onSent, onClosed) = (nil, nil, nil, nil, nil)
        let open = connections.removeAll() + closing.values
        closing.removeAll()
        for stream in open { stream.close() }
    }

    /// Ends a connection when its output is sent, or when that takes too long.
    private func end(_ stream: any PeerStream) {
        closedCount += 1
        let number = closedCount
        closing[number] = stream
        let timer = LoopTimer(on: loop)
        stream.onRead = nil
        stream.onDatagram = nil
        stream.onConnected = nil
        stream.onSent = nil
        stream.onClosed = { [self] _ in
            timer.close()
            closing.removeValue(forKey: number)
        }
        timer.onFire = { [self] in
            timer.close()
            stream.close()
            closing.removeValue(forKey: number)
        }
        timer.arm(at: loop.now + lingerTimeout)
        stream.closeAfterFlush()
    }
}
