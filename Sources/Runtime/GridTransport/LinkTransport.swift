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
    // What every message uses goes without checks for overlapping access: a stream calls back only from the loop.

    private let carrier: any Carrier
    private let loop: EventLoop
    private let connectTimeout: Duration
    /// How long a connection that was given up may take to send its last bytes; a peer that hangs would otherwise
    /// keep them for ever.
    private let lingerTimeout: Duration
    @safe @exclusivity(unchecked) private var connections: ConnectionTable
    /// What is being closed and may still have output, by the order of closing.
    private var closing: [UInt64: any PeerStream] = [:]
    private var closedCount: UInt64 = 0

    /// A connection that was asked for stands.
    package var onOpened: ((LinkID) -> Void)?
    /// Bytes arrived; they are valid during the call only.
    @safe @exclusivity(unchecked) package var onReceived: ((LinkID, Span<UInt8>) -> Void)?
    /// A datagram arrived beside the stream; it is valid during the call only.
    package var onDatagram: ((LinkID, Span<UInt8>) -> Void)?
    /// The next bytes of what was written have left for the peer.
    @safe @exclusivity(unchecked) package var onSent: ((LinkID, _ byteCount: Int) -> Void)?
    /// The link table wants its operator to know something.
    package var onReport: ((LinkReport) -> Void)?
    /// A connection ended because one side does not trust the other; ``onClosed`` follows.
    package var onDistrust: ((DistrustedPeer) -> Void)?
    /// Somebody refuses our connections and takes those of another protocol; ``onClosed`` came before.
    package var onForeignPeer: ((ForeignPeer) -> Void)?
    /// A connection ended, or could not be made, without having been asked to.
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

    /// How many connections there are, those included that are about to end.
    package var connectionCount: Int { connections.count + closing.count }

    /// The nodes that the other end may be, where it had to prove that.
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

    /// Serves an accepted connection as `link`.
    package func serve(_ stream: any PeerStream, as link: LinkID) {
        serve(stream, as: link, at: stream.remoteAddress)
    }

    private func serve(_ stream: any PeerStream, as link: LinkID, at address: NodeAddress?) {
        connections.insert(stream, as: link)
        // A stream lets go of its callbacks when it ends. One weak reference would slow down the counting of all others.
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

    /// Asks whether a peer that refuses our connections takes others.
    ///
    /// The link table waits longer after each refusal, so there are few questions.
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
