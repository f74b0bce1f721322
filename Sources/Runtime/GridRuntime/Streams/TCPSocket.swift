private import CGridSystem
internal import CUV
private import GridDeterminism
private import GridTLS

/// The descriptor of one TCP connection, which libuv polls for readability and writability.
///
/// This class makes the system calls itself, which avoids the two callbacks per read and the output copy of a libuv stream. A
/// custom poller would save little, and need a second implementation for macOS. What each read uses goes without checks for
/// overlapping access, as in ``TCPStream``.
@safe final class TCPSocket: LoopHandle {
    // Memory safety: the handle is a `UV_POLL` handle, and retains this object until libuv's last callback.

    /// The maximum number of reads before the loop serves other sockets.
    private static var readCountPerTurn: Int { 4 }

    /// Open until the handle is closed.
    let descriptor: Int32
    /// The stream releases the socket when it closes it, which breaks the reference cycle.
    private let stream: TCPStream
    /// The stream's loop, which each read would have to retain if it took it from the stream.
    private let loop: EventLoop
    @safe @exclusivity(unchecked) private var isReading = false
    @safe @exclusivity(unchecked) private var client = ClientRation.Client()
    /// Cleared at the first input after the TLS handshake, or on a connection without TLS.
    @safe @exclusivity(unchecked) private var mayBeInHandshake = true
    /// Whether input waits for the loop's ``HandshakeTurns``; the socket is not polled for more meanwhile.
    private var awaitsTurn = false
    private var hasHadTurn = false
    /// Whether the stream is to be notified when the socket becomes writable.
    @safe @exclusivity(unchecked) private(set) var isWaitingForRoom = false

    /// Takes the ownership of a descriptor, and reports to `stream`; on failure the descriptor is closed.
    init(owning descriptor: Int32, for stream: TCPStream) throws(SystemErrorCode) {
        self.descriptor = descriptor
        self.stream = stream
        loop = stream.loop
        super.init(UV_POLL)
        if let code = SystemErrorCode(returned: unsafe uv_poll_init(loop.pointer, poll, descriptor)) {
            cgrid_descriptor_close(descriptor)
            throw code
        }
        cgrid_socket_prepare(descriptor)
        retainUntilClosed()
    }

    /// Begins to connect; the stream's `roomAppeared` follows when the attempt has ended.
    convenience init(connectingTo address: SocketAddress, for stream: TCPStream) throws(SystemErrorCode) {
        let descriptor = unsafe address.withPointer { unsafe cgrid_socket_connect($0, socklen_t($1)) }
        if let code = SystemErrorCode(returned: descriptor) { throw code }
        try self.init(owning: descriptor, for: stream)
        waitForRoom()
    }

    override func detachOwner() {
        (isReading, isWaitingForRoom, awaitsTurn) = (false, false, false)
        cgrid_descriptor_close(descriptor)
    }

    override func loopStops() { stream.loopStops() }

    /// Returns and clears the error of the connection attempt, if it failed.
    func takeFailure() -> SystemErrorCode? { SystemErrorCode(returned: cgrid_socket_take_error(descriptor)) }

    /// A descriptor of its own for the same connection.
    func duplicateDescriptor() throws(SocketError) -> Int32 {
        let duplicate = cgrid_descriptor_duplicate(descriptor)
        if let code = SystemErrorCode(returned: duplicate) { throw SocketError(code) }
        return duplicate
    }

    // MARK: Reading

    /// Begins to receive into the loop's buffer; the stream's `received` and `inputEnded` follow.
    func startReading() {
        isReading = true
        watch()
    }

    func stopReading() {
        isReading = false
        watch()
    }

    /// Receives once; returns whether more may wait.
    @inline(__always)
    private func read(upTo byteCount: Int) -> Bool {
        guard isReading else { return false }
        let memory = unsafe loop.readBuffer.baseAddress
        let limit = min(byteCount, EventLoop.readBufferByteCount)
        let status = unsafe cgrid_socket_receive(descriptor, memory, limit)
        guard status > 0 else {
            let code = SystemErrorCode(returned: status) ?? .endOfFile
            if code != .wouldBlock { stream.inputEnded(code) }
            return false
        }
        // Safe because the system has just written `status` bytes at the start of the buffer.
        let received = unsafe UnsafeBufferPointer(
            start: memory?.assumingMemoryBound(to: UInt8.self), count: Int(status))
        client.noteRead(byteCount: Int(status))
        stream.received(unsafe received.span)
        return status == EventLoop.readBufferByteCount
    }

    @inline(never)
    private func readOn() {
        for _ in 1..<Self.readCountPerTurn {
            guard
                let byteCount = stream.readByteLimit
                    ?? loop.ration.admitMoreInput(at: { SystemClock().monotonic }),
                read(upTo: byteCount)
            else { return }
        }
    }

    /// Leaves the input to the ``HandshakeTurns`` if it belongs to a handshake; returns whether it does.
    @inline(never)
    private func queuesHandshake() -> Bool {
        mayBeInHandshake = stream.encryption?.session.isEstablished == false
        guard mayBeInHandshake, isReading, !awaitsTurn else { return mayBeInHandshake }
        awaitsTurn = true
        watch()
        loop.handshakes.add(self, isUrgent: hasHadTurn || stream.readByteLimit != nil, on: loop)
        return true
    }

    /// Reads the handshake input that has waited, unless the socket has been closed.
    func takeTurn() {
        guard exchange(&awaitsTurn, with: false) else { return }
        hasHadTurn = true
        watch()
        _ = read(upTo: stream.readByteLimit ?? ClientRation.frugalByteCount)
    }

    // MARK: Writing

    /// Sends what the operating system takes at once.
    ///
    /// - Returns: the number of bytes sent, and the error, if any; a full send buffer is not an error.
    @inline(__always)
    static func send(_ bytes: Span<UInt8>, through descriptor: Int32) -> (byteCount: Int, SystemErrorCode?) {
        let status = unsafe bytes.withUnsafeBytes {
            unsafe cgrid_socket_send(descriptor, $0.baseAddress, $0.count)
        }
        guard let code = SystemErrorCode(returned: status) else { return (Int(status), nil) }
        return (0, code == .wouldBlock ? nil : code)
    }

    /// Arranges one call of the stream's `roomAppeared`, when the socket becomes writable or fails.
    func waitForRoom() {
        isWaitingForRoom = true
        watch()
    }

    /// Sends the end of the stream; returns whether the system did so.
    func shutDownSending() -> Bool { cgrid_socket_shut_down_sending(descriptor) == 0 }

    // MARK: Watching

    private var poll: UnsafeMutablePointer<uv_poll_t> { unsafe memory(as: uv_poll_t.self) }

    @inline(never)
    private func watch() {
        let events =
            (isReading && !awaitsTurn ? UV_READABLE.rawValue : 0)
            | (isWaitingForRoom ? UV_WRITABLE.rawValue : 0)
        // Fails only when another handle watches the same descriptor.
        _ = unsafe uv_poll_start(poll, Int32(events)) { handle, _, events in
            // This avoids a retain and a release, which are two atomic operations.
            unsafe Unmanaged<TCPSocket>.fromOpaque(handle.unsafelyUnwrapped.pointee.data)
                ._withUnsafeGuaranteedRef { $0.handle(UInt32(bitPattern: events)) }
        }
    }

    /// Handles poll events; after an error `events` is 0 and libuv has stopped polling, and the next read or write returns the error.
    @inline(always)
    private func handle(_ events: UInt32) {
        if _slowPath(events != UV_READABLE.rawValue) { endWaiting() }
        guard events != UV_WRITABLE.rawValue, _fastPath(!mayBeInHandshake) || !queuesHandshake() else {
            return
        }
        if let byteCount = admitInput(), read(upTo: byteCount) { readOn() }
    }

    @inline(__always)
    private func admitInput() -> Int? {
        stream.readByteLimit ?? loop.ration.admitInput(of: &client) { SystemClock().monotonic }
    }

    @inline(never)
    private func endWaiting() {
        let wasWaiting = exchange(&isWaitingForRoom, with: false)
        watch()
        if wasWaiting { stream.roomAppeared() }
    }
}
