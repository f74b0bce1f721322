import GridCollections
import GridDeterminism
import GridIdentity
import GridRuntime
import GridTransport

/// The UDP port that receives the first datagrams of inbound QUIC connections.
///
/// Each accepted connection gets its own socket on the same port. Confined to the thread of its loop once started.
final class QUICListener: PeerListener, @unchecked Sendable {
    // Proof of `@unchecked Sendable`: before `start` nothing is mutable; afterwards every use happens on the loop's thread, as
    // the watch checks.

    /// For this long after a connection is accepted, further datagrams from its address are ignored as retransmissions.
    private static let repetitionPeriod = Duration.seconds(2)
    /// Once this many connections have arrived within that period, new peers must validate their addresses (QUIC Retry).
    private static let quietCount = 64
    /// The maximum number of reads before the loop serves other sockets.
    private static let maximumArrivalCountPerTurn = 64

    let boundAddress: NodeAddress
    private let carrier: QUICCarrier
    private let socket: DatagramSocket
    private var loop: EventLoop?
    private var watch: SocketWatch?
    private var onRefusal: ((SocketError) -> Void)?
    private var onStranger: ((any HandedOverStream) -> Void)?
    /// When each recent connection was accepted, by the bytes of its address.
    private var latest: [[UInt8]: Instant] = [:]
    /// When old entries are next removed from `latest`.
    private var sweepAt = Instant.zero

    init(_ socket: DatagramSocket, for carrier: QUICCarrier) {
        guard let address = socket.localAddress?.nodeAddress else {
            preconditionFailure("a socket that was bound has an address")
        }
        self.socket = socket
        self.carrier = carrier
        boundAddress = address
    }

    func start(
        on loop: EventLoop, onRefusal: @escaping (SocketError) -> Void,
        onStranger: @escaping (any HandedOverStream) -> Void
    ) throws(SocketError) {
        let watch = try SocketWatch(socket.descriptor, on: loop)
        self.loop = loop
        self.watch = watch
        self.onRefusal = onRefusal
        self.onStranger = onStranger
        // The strong capture keeps the socket open while it is watched; libuv would abort on a descriptor that was closed earlier.
        watch.onReadable = { [self] in receive() }
    }

    func close() {
        watch?.close()
        watch = nil
        onStranger = nil
        onRefusal = nil
    }

    private func receive() {
        guard let loop else { return }
        for _ in 0..<Self.maximumArrivalCountPerTurn where onStranger != nil {
            // Safe because `memory` is not used after the closure returns.
            let isMore = unsafe loop.withReadBuffer { memory in
                // An error only means that an earlier reply could not be delivered, so it is ignored.
                guard let arrival = try? unsafe socket.receive(into: memory) else { return false }
                unsafe arrival.forEachDatagram(in: memory) { consider($0, arrival, at: loop.now) }
                return true
            }
            if !isMore { return }
        }
    }

    private func consider(_ datagram: Span<UInt8>, _ arrival: DatagramSocket.Arrival, at now: Instant) {
        guard let remote = arrival.remote else { return }
        let key = remote.bytes
        if now >= sweepAt {
            sweepAt = now + Self.repetitionPeriod
            latest = latest.filter { now < $0.value + Self.repetitionPeriod }
        }
        if let arrival = latest[key], now < arrival + Self.repetitionPeriod { return }
        let isBusy = latest.count >= Self.quietCount
        let answer = carrier.consider(
            datagram, from: remote, to: arrival.local, mustProveAddress: isBusy,
            packetLimit: DatagramSocket.limit(to: remote),
            at: now)
        switch answer {
        case .nothing: break
        case .reply(let bytes):
            // If the reply is lost, the peer retransmits its datagram.
            unsafe bytes.withUnsafeBytes { bytes in
                // Safe because `send` does not keep the pointer.
                _ = unsafe socket.send(bytes, segmentByteCount: bytes.count, to: remote, from: arrival.local)
            }
        case .session(let session):
            latest[key] = now
            do throws(SocketError) {
                let own = try DatagramSocket.connected(to: remote, from: arrival.local)
                onStranger?(
                    HandedOverQUICStream(
                        socket: own, session: session, remoteAddress: remote.nodeAddress,
                        firstDatagram: [UInt8](copying: datagram)))
            } catch {
                onRefusal?(error)
            }
        }
    }
}

/// A QUIC connection that belongs to no loop at the moment.
struct HandedOverQUICStream: HandedOverStream {
    let socket: DatagramSocket
    let session: QUICSession
    let remoteAddress: NodeAddress?
    var place: ConnectionAllowance.Place?
    /// The peer's first datagram, which is processed only once the connection is admitted, because that costs half a handshake.
    var firstDatagram: [UInt8] = []

    func adopt(on loop: EventLoop) throws(SocketError) -> any PeerStream {
        if !firstDatagram.isEmpty { session.receive(firstDatagram.span, at: loop.now) }
        let stream = QUICStream(session, on: loop, to: remoteAddress)
        stream.place = place
        try stream.serve(socket)
        return stream
    }
}
