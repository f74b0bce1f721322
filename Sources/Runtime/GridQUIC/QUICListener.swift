import GridCollections
import GridDeterminism
import GridIdentity
import GridRuntime
import GridTransport

/// A UDP port that strangers send their first datagrams to.
///
/// Everybody who may connect gets a socket of his own at the same port. Confined to the thread of its loop once started.
final class QUICListener: PeerListener, @unchecked Sendable {
    // Proof of `@unchecked Sendable`: before `start` nothing is mutable; afterwards every use happens on the loop's thread, as
    // the watch checks.

    /// For how long further first datagrams of an address are taken for repetitions.
    private static let repetitionPeriod = Duration.seconds(2)
    /// From how many new connections within that period on strangers have to prove their addresses.
    private static let quietCount = 64
    /// How many datagrams are looked at before the loop looks after others.
    private static let maximumArrivalCountPerTurn = 64

    let boundAddress: NodeAddress
    private let carrier: QUICCarrier
    private let socket: DatagramSocket
    private var loop: EventLoop?
    private var watch: SocketWatch?
    private var onRefusal: ((SocketError) -> Void)?
    private var onStranger: ((any HandedOverStream) -> Void)?
    /// Who was accepted lately, by the bytes of the address, and when.
    private var latest: [[UInt8]: Instant] = [:]
    /// When those are looked for that are no longer late.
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
        // The listener lives as long as its socket is watched: a socket that is closed before ends the loop.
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
            // The memory is lent until the closure returns.
            let isMore = unsafe loop.withReadBuffer { memory in
                // An error is about a reply that somebody did not want.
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
            datagram, from: remote, mustProveAddress: isBusy, packetLimit: DatagramSocket.limit(to: remote),
            at: now)
        switch answer {
        case .nothing: break
        case .reply(let bytes):
            // Whoever misses it asks again.
            unsafe bytes.withUnsafeBytes { bytes in
                // The bytes are lent for the call.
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
    /// What a stranger began with; who has a place for him answers it, because that takes half a handshake's work.
    var firstDatagram: [UInt8] = []

    func adopt(on loop: EventLoop) throws(SocketError) -> any PeerStream {
        if !firstDatagram.isEmpty { session.receive(firstDatagram.span, at: loop.now) }
        let stream = QUICStream(session, on: loop, to: remoteAddress)
        stream.place = place
        try stream.serve(socket)
        return stream
    }
}
