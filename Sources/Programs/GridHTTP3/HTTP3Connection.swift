private import CGridHTTP3
import GridDeterminism
import GridQUIC
import GridRuntime

/// One client of HTTP/3, without its socket: datagrams in, requests out, answers in, datagrams out.
///
/// Memory safety: the C shim does not keep the buffers that are passed to it, and the buffers that it returns are copied before
/// it is called again. The QUIC session lives as long as this object, and is not used once its HTTP/3 state is freed.
@safe final class HTTP3Connection {
    /// The most bytes that the operating system accepts in one send.
    private static let batchByteCount = 64_000

    /// The part of a request that has arrived.
    struct Arrival {
        let stream: Int64
        let request: HTTP3Request
        /// Whether the request is complete or too long; `false` if only its header has arrived.
        let isOver: Bool
    }

    /// Distinguishes this connection from earlier ones from the same address.
    let number: UInt64
    let remote: SocketAddress
    /// The address at which the client reached the port, and expects the replies from.
    private let local: SocketAddress?
    /// Whether the connection has had activity since the last send, and so may have packets to send.
    var isStirred = true
    private let limits: HTTP3Limits
    /// The deadline by which the client must send another request that is not refused.
    private var requestDeadline: Instant
    private let session: QUICSession
    private let http: OpaquePointer

    init(
        _ session: QUICSession, with remote: SocketAddress, reachedAt local: SocketAddress?, number: UInt64,
        _ limits: HTTP3Limits,
        at now: Instant
    ) {
        guard let http = unsafe cgrid_http3_create(session.pointer, limits.maximumBodyByteCount) else {
            preconditionFailure("there is no memory for a connection")
        }
        self.session = session
        self.number = number
        self.remote = remote
        self.local = local
        self.limits = limits
        unsafe self.http = http
        requestDeadline = now + limits.headerTimeout
    }

    deinit { unsafe cgrid_http3_free(http) }

    var isOver: Bool {
        switch session.state {
        case .shakingHands, .established: false
        case .ended, .failed: true
        }
    }

    /// When the connection is closed, unless the client sends a request or completes its oldest transfer before then.
    ///
    /// A client that waits for an answer is not idle.
    var deadline: Instant {
        let idleEnd = oldest(awaitsAnswer: true).map { $0 + limits.responseTimeout } ?? requestDeadline
        return oldest(awaitsAnswer: false).map { min(idleEnd, $0 + limits.transferTimeout) } ?? idleEnd
    }

    /// Since when the oldest request has waited for its answer, or the oldest request or answer has been in transit.
    private func oldest(awaitsAnswer: Bool) -> Instant? {
        let nanoseconds = unsafe cgrid_http3_oldest(http, awaitsAnswer ? 1 : 0)
        return nanoseconds < .max ? Instant(nanoseconds: nanoseconds) : nil
    }

    /// When ``wake(at:)`` has to be called, if nothing happens before.
    var nextDeadline: Instant { min(session.deadline ?? deadline, deadline) }

    /// The memory that the buffered requests and responses use.
    var heldByteCount: Int { unsafe cgrid_http3_held(http) }

    func receive(_ datagram: Span<UInt8>, at now: Instant) {
        session.receive(datagram, at: now)
        isStirred = true
    }

    func wake(at now: Instant) {
        session.wake(at: now)
        isStirred = true
    }

    /// Records that a request was authorized, or answered after that, which extends the idle deadline.
    func notePermission(at now: Instant) { requestDeadline = now + limits.idleTimeout }

    /// The next request of which the header or the end has come.
    func takeArrival(at now: Instant) -> Arrival? {
        var request = unsafe cgrid_http3_request()
        guard unsafe cgrid_http3_take(http, now.nanoseconds, &request) != 0 else { return nil }
        let fields = unsafe Array(
            UnsafeRawBufferPointer(start: request.fields, count: request.fields_byte_count))
        let body =
            unsafe request.is_whole != 0
            ? Array(UnsafeRawBufferPointer(start: request.body, count: request.body_byte_count)) : []
        let isTooLong = unsafe request.is_too_long != 0
        return unsafe Arrival(
            stream: request.stream, request: HTTP3Request(fields: fields, body: body, isTooLong: isTooLong),
            isOver: isTooLong || request.is_whole != 0)
    }

    /// Answers a request, unless it was already answered or cancelled; `hasBody` is `false` for a `HEAD` request.
    func answer(_ stream: Int64, _ response: HTTP3Response, hasBody: Bool, at now: Instant) {
        isStirred = true
        let (fields, body) = (response.fieldBytes, response.body)
        unsafe fields.withUnsafeBytes { fields in
            unsafe body.withUnsafeBytes { body in
                unsafe cgrid_http3_answer(
                    http, now.nanoseconds, stream, fields.baseAddress?.assumingMemoryBound(to: CChar.self),
                    fields.count,
                    hasBody ? body.baseAddress?.assumingMemoryBound(to: UInt8.self) : nil, body.count)
            }
        }
    }

    /// Sends the pending packets; those that the socket cannot take are dropped, and QUIC retransmits them later.
    func send(through socket: DatagramSocket, at now: Instant) {
        isStirred = false
        while true {
            let packets = nextPackets { session.send(at: now, into: &$0) }
            guard !packets.bytes.isEmpty, deliver(packets, through: socket) else { return }
        }
    }

    /// Notifies the client that the connection is closing, unless it is closed already.
    func end(through socket: DatagramSocket, at now: Instant) {
        let packets = nextPackets { output in
            session.end(at: now, into: &output)
            return 0
        }
        if !packets.bytes.isEmpty { _ = deliver((packets.bytes, packets.bytes.count), through: socket) }
    }

    private func deliver(
        _ packets: (bytes: [UInt8], segmentByteCount: Int), through socket: DatagramSocket
    ) -> Bool {
        let delivery = unsafe packets.bytes.withUnsafeBytes { bytes in
            unsafe socket.send(bytes, segmentByteCount: packets.segmentByteCount, to: remote, from: local)
        }
        return delivery == .sent
    }

    private func nextPackets(
        _ write: (inout OutputRawSpan) -> Int
    ) -> (bytes: [UInt8], segmentByteCount: Int) {
        var segmentByteCount = 0
        let bytes = unsafe [UInt8](unsafeUninitializedCapacity: Self.batchByteCount) { memory, count in
            let room = UnsafeMutableRawBufferPointer(memory)
            var output = unsafe OutputRawSpan(buffer: room, initializedCount: 0)
            segmentByteCount = write(&output)
            count = unsafe output.finalize(for: room)
        }
        return (bytes, segmentByteCount)
    }
}
