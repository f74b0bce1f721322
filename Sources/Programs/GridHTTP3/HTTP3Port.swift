import GridDeterminism
import GridIdentity
import GridQUIC
import GridRuntime

/// A UDP port with the connections of its clients.
final class HTTP3Port: @unchecked Sendable {
    // Proof of `@unchecked Sendable`: after `start` every use happens on the thread of the loop, as its watch checks.

    /// A complete request, and the closure that sends its response.
    struct Call: Sendable {
        let request: HTTP3Request
        let answer: @Sendable (HTTP3Response) -> Void
    }

    /// How many reads from the socket are made before yielding to the event loop.
    private static let maximumArrivalCountPerTurn = 64

    private let socket: DatagramSocket
    private let certificate: () -> HTTP3Certificate
    private let limits: HTTP3Limits
    private let refusal: @Sendable (HTTP3Request) -> HTTP3Response?
    private let incoming: AsyncStream<Call>.Continuation
    private let loop: EventLoop
    private var watch: SocketWatch?
    private var timer: LoopTimer?
    /// The connections by the bytes of the client's address; connection migration is not supported.
    private var connections: [[UInt8]: HTTP3Connection] = [:]
    /// How many connections have been opened so far, which numbers them.
    private var connectionCount: UInt64 = 0
    /// How many requests wait for their answers, those of clients that have gone included.
    private var callCount = 0

    init(
        _ socket: DatagramSocket, _ certificate: @escaping () -> HTTP3Certificate, _ limits: HTTP3Limits,
        on loop: EventLoop, refusal: @escaping @Sendable (HTTP3Request) -> HTTP3Response?,
        incoming: AsyncStream<Call>.Continuation
    ) {
        self.socket = socket
        self.certificate = certificate
        self.limits = limits
        self.loop = loop
        self.refusal = refusal
        self.incoming = incoming
    }

    /// Begins to serve.
    ///
    /// - Throws: ``SocketError`` when the system refuses, or the loop is stopping.
    func start() throws(SocketError) {
        let watch = try SocketWatch(socket.descriptor, on: loop)
        let timer = LoopTimer(on: loop)
        // The port lives as long as its socket is watched.
        watch.onReadable = { [self] in receive() }
        watch.onLoopStop = { [self] in close() }
        timer.onFire = { [weak self] in self?.wake() }
        self.watch = watch
        self.timer = timer
    }

    private func close() {
        for connection in connections.values { connection.end(through: socket, at: loop.now) }
        connections = [:]
        timer?.close()
        watch = nil
    }

    // MARK: Receiving

    private func receive() {
        for _ in 0..<Self.maximumArrivalCountPerTurn {
            // Safe because the buffer is not used after the closure returns.
            let isMore = unsafe loop.withReadBuffer { memory in
                // An error reports only that an earlier datagram could not be delivered, so it is ignored.
                guard let arrival = try? unsafe socket.receive(into: memory) else { return false }
                if let remote = arrival.remote {
                    unsafe arrival.forEachDatagram(in: memory) { take($0, from: remote, to: arrival.local) }
                }
                return true
            }
            if !isMore { break }
        }
        respond()
    }

    private func take(_ datagram: Span<UInt8>, from remote: SocketAddress, to local: SocketAddress?) {
        let key = remote.bytes
        if let connection = connections[key] { return take(datagram, of: connection, key) }
        guard hasRoom(for: remote) else { return }
        let acceptor = certificate().acceptor
        switch acceptor.consider(datagram, from: remote, at: loop.now) {
        case .nothing: break
        case .reply(let bytes):
            unsafe bytes.withUnsafeBytes { bytes in
                // Safe because `send` does not keep the pointer. If the reply is lost, the client retries.
                _ = unsafe socket.send(bytes, segmentByteCount: bytes.count, to: remote, from: local)
            }
        case .session(let session):
            connectionCount += 1
            let connection = HTTP3Connection(
                session, with: remote, reachedAt: local, number: connectionCount, limits, at: loop.now)
            connections[key] = connection
            take(datagram, of: connection, key)
        }
    }

    private func hasRoom(for remote: SocketAddress) -> Bool {
        guard connections.count < limits.maximumConnectionCount else { return false }
        let host = remote.nodeAddress?.host
        let count = connections.values.count { $0.remote.nodeAddress?.host == host }
        return count < limits.maximumConnectionCountPerAddress
    }

    /// Passes a datagram to its connection, and handles its requests before the next datagram, so that refused ones are not buffered.
    private func take(_ datagram: Span<UInt8>, of connection: HTTP3Connection, _ key: [UInt8]) {
        connection.receive(datagram, at: loop.now)
        while !connection.isOver, let arrival = connection.takeArrival(at: loop.now) {
            if let refusal = refusal(arrival.request) {
                answer(arrival, refusal, on: connection)
            } else {
                connection.notePermission(at: loop.now)
                if arrival.isOver { pass(arrival, of: connection, key) }
            }
        }
    }

    // MARK: Answering

    private func pass(_ arrival: HTTP3Connection.Arrival, of connection: HTTP3Connection, _ key: [UInt8]) {
        guard callCount < limits.maximumCallCount else {
            return answer(arrival, .refusalOfLoad, on: connection)
        }
        callCount += 1
        let number = connection.number
        incoming.yield(
            Call(request: arrival.request) { [self] response in
                loop.submit { [self] in
                    callCount -= 1
                    // The client may have gone meanwhile.
                    guard let connection = connections[key], connection.number == number else { return }
                    connection.notePermission(at: loop.now)
                    answer(arrival, response, on: connection)
                    respond()
                }
            })
    }

    private func answer(
        _ arrival: HTTP3Connection.Arrival, _ response: HTTP3Response, on connection: HTTP3Connection
    ) {
        let isTooMuch = heldByteCount + response.body.count > limits.maximumHeldByteCount
        connection.answer(
            arrival.stream, isTooMuch ? .refusalOfLoad : response, hasBody: arrival.request.method != "HEAD",
            at: loop.now)
    }

    private var heldByteCount: Int { connections.values.reduce(0) { $0 + $1.heldByteCount } }

    /// Sends the pending packets of active connections, and closes those that are overdue, finished or using too much memory.
    private func respond() {
        while heldByteCount > limits.maximumHeldByteCount,
            let greediest = connections.max(by: { $0.value.heldByteCount < $1.value.heldByteCount })
        {
            end(greediest.value, greediest.key)
        }
        for (key, connection) in connections where connection.isStirred {
            let isLate = connection.deadline <= loop.now
            if !isLate { connection.send(through: socket, at: loop.now) }
            if isLate || connection.isOver { end(connection, key) }
        }
        if let next = connections.values.map(\.nextDeadline).min() { timer?.arm(at: next) }
    }

    private func end(_ connection: HTTP3Connection, _ key: [UInt8]) {
        connection.end(through: socket, at: loop.now)
        connections[key] = nil
    }

    private func wake() {
        for connection in connections.values where connection.nextDeadline <= loop.now {
            connection.wake(at: loop.now)
        }
        respond()
    }
}
