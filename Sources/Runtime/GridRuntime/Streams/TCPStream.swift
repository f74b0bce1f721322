internal import GridCollections
private import GridDeterminism
package import GridIdentity
package import GridTLS

/// One TCP connection: bytes in by callback, bytes out through a buffer that is sent once per loop iteration.
///
///     connect ─► resolving ─► connecting ─┐
///     adopt ──────────────────────────────┴─► open ─► (flushing) ─► closed
///
/// Confined to the thread of its loop. Set the callbacks right after making the stream: none of them runs before
/// control returns to the loop. The stream lives until it is closed by either side, handed over, or stopped together
/// with its loop; then it lets go of its callbacks, so they may hold references back to it.
///
/// Bytes written before the connection is established are sent as soon as it is. Bytes written after it has ended are dropped.
package final class TCPStream: @unchecked Sendable {
    // `@unchecked Sendable`: a reference may be kept anywhere, but every use happens on the loop's thread, as
    // `assertCurrent` checks.
    // The properties used for every message skip exclusivity checks; no callback runs while one of them is being changed.

    /// The loop that serves the stream.
    package let loop: EventLoop

    /// Wraps the callback, because a bare closure gains a reabstraction thunk each time it is moved through a generic function.
    private struct Reader {
        let callback: (Span<UInt8>) -> Void
    }

    /// Called once when an outbound connection is established; never for an adopted one.
    package var onConnected: (() -> Void)?
    /// Called with what arrived; the bytes are valid during the call only.
    package var onRead: ((Span<UInt8>) -> Void)? {
        get { reader?.callback }
        set {
            reader = newValue.map { Reader(callback: $0) }
            isReaderReplaced = true
        }
    }
    @safe @exclusivity(unchecked) private var reader: Reader?
    @safe @exclusivity(unchecked) private var isReaderReplaced = false
    /// Called when ``queuedByteCount``, having been above ``lowWaterMark``, has come down to it.
    package var onDrained: (() -> Void)?
    /// Called at the end of an iteration that sent output or tried to, with what ``queuedByteCount`` is now.
    @safe @exclusivity(unchecked) package var onSent: ((_ queuedByteCount: Int) -> Void)?
    /// Called once when the connection could not be made or has ended.
    ///
    /// The error is `nil` if the peer closed gracefully, or if all output was sent after ``closeAfterFlush()``. The call comes at an
    /// iteration end, and never after ``close()`` or ``detach()``. Output written until then, such as a reply to the last input, is sent as
    /// far as the operating system takes it at once.
    package var onClosed: ((SocketError?) -> Void)?
    /// Called once after the last input, if the peer has closed, half-closed or reset the connection.
    ///
    /// While it is set, neither that nor a failed send ends the stream, so all input that has arrived is delivered. Output is sent for as
    /// long as the peer takes it, and is dropped afterwards. The owner has to close the stream.
    package var onInputEnded: (() -> Void)?
    /// Whether ``onInputEnded`` has been called.
    package private(set) var hasInputEnded = false

    /// Whether the peer has reset a stream that outlives it, so that no further output arrives.
    @safe @exclusivity(unchecked) package private(set) var isOutputLost = false

    /// The connection's share of the per-address connection limit, which is released when the connection ends.
    package var place: ConnectionAllowance.Place?

    /// How much is sent before the loop serves other sockets, so that a large transfer does not delay a probe.
    static let sentByteCountPerTurn = 256 * 1024

    /// The number of queued bytes at which a paused producer may resume.
    @safe @exclusivity(unchecked) package var lowWaterMark = 64 * 1024 {
        didSet { if queuedByteCount > lowWaterMark { isAboveLowWaterMark = true } }
    }

    /// How many bytes are read at a time at most; `nil` for the ``ClientRation`` of the loop.
    @safe @exclusivity(unchecked) package var readByteLimit: Int? = EventLoop.readBufferByteCount

    /// Whether large output waits for the ``ClientRation`` of the loop.
    @safe @exclusivity(unchecked) package var rationsOutput = false
    @safe @exclusivity(unchecked) private var recipient = ClientRation.Client()

    /// The peer's address: as it was given until the connection is established, and then as an IP address.
    package internal(set) var remoteAddress: NodeAddress?

    @safe @exclusivity(unchecked) var phase: Phase {
        didSet {
            plainDescriptor =
                if case .open(let socket) = phase, encryption == nil { socket.descriptor } else { nil }
        }
    }
    /// The descriptor while the stream is open and unencrypted; cached, because reading ``phase`` costs a retain and a release.
    @safe @exclusivity(unchecked) private var plainDescriptor: Int32?
    /// The TLS state; `nil` for an unencrypted stream.
    @safe @exclusivity(unchecked) var encryption: StreamEncryption?
    /// The output that has not been sent yet.
    @safe @exclusivity(unchecked) var output = OutputQueue()
    @safe @exclusivity(unchecked) private var isDueAtIterationEnd = false
    @safe @exclusivity(unchecked) private var isAboveLowWaterMark = false
    private var isReadingPaused = false

    /// The stage of the connection's lifecycle.
    enum Phase {
        case resolving(NameResolution, deadline: LoopTimer)
        /// `rest` holds the addresses to try if this attempt fails.
        case connecting(TCPSocket, rest: ArraySlice<SocketAddress>, deadline: LoopTimer)
        case open(TCPSocket)
        /// No more input; closes when the output is sent.
        case flushing(TCPSocket)
        /// The connection has ended, which is reported at the end of the iteration; the socket can still take output.
        case ending(TCPSocket?, SocketError?)
        case closed

        /// Whether bytes can still be queued.
        var takesOutput: Bool {
            switch self {
            case .resolving, .connecting, .open, .ending: true
            case .flushing, .closed: false
            }
        }

        /// The socket that can send.
        var socket: TCPSocket? {
            switch self {
            case .open(let socket), .flushing(let socket): socket
            case .ending(let socket, _): socket
            case .resolving, .connecting, .closed: nil
            }
        }
    }

    init(on loop: EventLoop, remoteAddress: NodeAddress?) {
        loop.assertCurrent()
        self.loop = loop
        self.remoteAddress = remoteAddress
        phase = .closed
    }

    /// Takes over a connection that a listener accepted or that another loop has detached.
    ///
    /// The stream is open at once, and reads. With a `session`, no input is delivered before the TLS handshake is complete. A detached
    /// socket keeps the session that it already has.
    ///
    /// - Throws: ``SocketError/loopStopped``, and the socket can still be adopted elsewhere; any other
    ///   ``SocketError``, and the connection is closed.
    package static func adopt(
        _ socket: AcceptedSocket, on loop: EventLoop, securedBy session: TLSSession? = nil
    ) throws(SocketError) -> TCPStream {
        let stream = TCPStream(on: loop, remoteAddress: socket.remoteAddress)
        stream.encryption = (socket.session ?? session).map { StreamEncryption($0, on: loop) }
        stream.place = socket.place
        guard !loop.isStopping else { throw .loopStopped }
        guard let descriptor = socket.descriptor.take() else { throw .closed }
        do throws(SystemErrorCode) {
            stream.open(try TCPSocket(owning: descriptor, for: stream))
        } catch {
            throw SocketError(error)
        }
        return stream
    }

    // MARK: Reading

    /// Leaves further bytes in the kernel, so that the peer is slowed down.
    ///
    /// The end of the connection is not noticed either until reading is resumed or something is written.
    package func pauseReading() {
        loop.assertCurrent()
        isReadingPaused = true
        if case .open(let socket) = phase { socket.stopReading() }
    }

    /// Receives again after ``pauseReading()``.
    package func resumeReading() {
        loop.assertCurrent()
        guard isReadingPaused, !hasInputEnded else { return }
        isReadingPaused = false
        if case .open(let socket) = phase { socket.startReading() }
    }

    // MARK: Writing

    /// How many bytes were written that the operating system has not taken.
    package var queuedByteCount: Int {
        loop.assertCurrent()
        return output.byteCount + (encryption?.waitingByteCount ?? 0)
    }

    /// How much memory the queued bytes take; a large write is freed only when all of it is sent.
    package var heldByteCount: Int { output.heldByteCount }

    /// The size of the large write that is being sent, or 0.
    package var sendingByteCount: Int { output.firstPieceByteCount }

    /// How many bytes have left the queue; it stands still while the peer does not read.
    package var dequeuedByteCount: Int { output.sentByteCount }

    /// Queues bytes, which are sent together with all others of this iteration.
    @inline(never)
    package func write(_ bytes: Span<UInt8>) {
        loop.assertCurrent()
        guard !bytes.isEmpty, phase.takesOutput else { return }
        output.append(bytes, using: &loop.outputBuffers)
        noteOutput()
    }

    /// Queues bytes, which are sent together with all others of this iteration.
    ///
    /// A large array is retained instead of copied, so changing it while it is queued triggers a copy-on-write.
    package func write(_ bytes: [UInt8]) {
        loop.assertCurrent()
        guard !bytes.isEmpty, phase.takesOutput else { return }
        output.append(bytes, using: &loop.outputBuffers)
        noteOutput()
    }

    /// Sends bytes without copying them if no output is queued, and queues the rest; returns whether all were sent.
    ///
    /// It is meant for at most 256 KiB, because the loop serves nothing else meanwhile.
    package func send(_ bytes: Span<UInt8>) -> Bool {
        loop.assertCurrent()
        var byteCount = 0
        if let plainDescriptor, output.isEmpty {
            // The error is ignored here, because sending the queued rest fails too, and reports it.
            byteCount = TCPSocket.send(bytes, through: plainDescriptor).byteCount
        }
        guard _slowPath(byteCount < bytes.count) else { return true }
        write(bytes.extracting(droppingFirst: byteCount))
        return false
    }

    /// Sends queued output now instead of at the end of the iteration, as far as the operating system takes it.
    package func flush() {
        loop.assertCurrent()
        if case .open(let socket) = phase { sendOutput(through: socket) }
    }

    private func noteOutput() {
        if queuedByteCount > lowWaterMark { isAboveLowWaterMark = true }
        actAtIterationEnd()
    }

    // MARK: Ending

    /// Ends the connection at once; output that is still queued is dropped, and no callback follows.
    package func close() {
        loop.assertCurrent()
        _ = release()
    }

    /// Stops reading, and ends the connection when all queued output was handed to the operating system.
    ///
    /// ``onClosed`` follows. A peer that does not read can delay it for ever; ``close()`` still works.
    package func closeAfterFlush() {
        loop.assertCurrent()
        switch phase {
        case .open(let socket) where encryption?.session.isEstablished ?? true:
            socket.stopReading()
            phase = .flushing(socket)
            actAtIterationEnd()
        case .open, .resolving, .connecting:
            // Nothing can be sent to a peer that was not reached.
            end(nil)
        case .flushing, .ending, .closed:
            break
        }
    }

    /// Detaches the connection from its loop, so that another loop can adopt it; no callback follows.
    ///
    /// Bytes that were not passed to ``onRead`` stay in the kernel for the next owner.
    ///
    /// - Throws: ``SocketError/closed`` when the stream is not open or just broke, ``SocketError/outputPending(byteCount:)``
    ///   while the peer has not made room for the output, or ``SocketError/descriptorLimitReached``. The stream
    ///   remains as it is.
    package func detach() throws(SocketError) -> AcceptedSocket {
        loop.assertCurrent()
        guard case .open(let socket) = phase else { throw .closed }
        sendOutput(through: socket)
        guard case .open = phase else { throw .closed }
        guard queuedByteCount == 0 else { throw .outputPending(byteCount: queuedByteCount) }
        let descriptor = try socket.duplicateDescriptor()
        let (session, place) = (encryption?.session, place)
        _ = release()
        return AcceptedSocket(
            owning: descriptor, remoteAddress: remoteAddress, session: session, place: place)
    }
}

// MARK: - What the socket reports

extension TCPStream: LoopHandleOwner, LoopStream {
    /// Starts reading and sending on an established connection.
    func open(_ socket: TCPSocket) {
        phase = .open(socket)
        remoteAddress = SocketAddress(remoteEndOf: socket.descriptor)?.nodeAddress ?? remoteAddress
        if !isReadingPaused { socket.startReading() }
        encryption?.begin()
        if !output.isEmpty || encryption != nil { actAtIterationEnd() }
    }

    /// Handles input from the socket, which reads only while the stream is open.
    @inline(__always)
    func received(_ bytes: Span<UInt8>) {
        if let encryption { decrypt(bytes, with: encryption) } else { deliver(bytes) }
    }

    /// Calls ``onRead``.
    @inline(__always)
    func deliver(_ bytes: Span<UInt8>) {
        // The reader is moved out, because a copy takes two atomic operations. The callback may replace or clear `onRead`.
        var current = reader.take()
        isReaderReplaced = false
        current?.callback(bytes)
        if !isReaderReplaced { swap(&reader, &current) }
    }

    /// The peer has closed, or the connection broke.
    @inline(never)
    func inputEnded(_ code: SystemErrorCode) {
        inputEnded(by: code == .endOfFile ? nil : error(for: code))
    }

    func inputEnded(by error: SocketError?) {
        guard outlivesPeer else { return end(error) }
        pauseReading()
        hasInputEnded = true
        if error != nil { isOutputLost = true }
        onInputEnded?()
    }

    private var outlivesPeer: Bool {
        guard onInputEnded != nil, case .open = phase else { return false }
        return encryption?.session.isEstablished ?? true
    }

    func roomAppeared() {
        if case .connecting = phase { connectEnded() } else { actAtIterationEnd() }
    }

    package func loopStops() {
        switch phase {
        case .closed: break
        case .ending(_, let error): report(error)
        case .resolving, .connecting, .open, .flushing: report(.loopStopped)
        }
    }
}

// MARK: - Iteration end

extension TCPStream {
    /// Sends what was gathered, and reports what happened; called by the loop.
    package func endIteration() {
        let isLastTurn = if case .ending = phase { true } else { false }
        if let socket = phase.socket, isLastTurn || maySend(through: socket) {
            sendOutput(through: socket, upTo: isLastTurn ? .max : Self.sentByteCountPerTurn)
        }
        // Cleared only after sending, so that a failed send does not schedule another call.
        isDueAtIterationEnd = false
        if case .ending(_, let error) = phase { return report(error) }
        guard let socket = phase.socket else { return }
        if hasMoreToSend, !socket.isWaitingForRoom { actAtIterationEnd() }
        let queued = queuedByteCount
        if case .flushing = phase, queued == 0 { return report(nil) }
        onSent?(queued)
        if isAboveLowWaterMark, queued <= lowWaterMark {
            isAboveLowWaterMark = false
            onDrained?()
        }
    }

    private func maySend(through socket: TCPSocket) -> Bool {
        output.byteCount < ClientRation.largeOutputByteCount || !rationsOutput || socket.isWaitingForRoom
            || loop.ration.admitsOutput(&recipient) { SystemClock().monotonic }
    }

    /// Schedules one call of `endIteration`, unless one is already scheduled.
    func actAtIterationEnd() {
        guard !isDueAtIterationEnd else { return }
        isDueAtIterationEnd = true
        loop.flushAtIterationEnd(self)
    }

    /// Ends the connection, which is reported at the end of the iteration.
    func end(_ error: SocketError?) {
        switch phase {
        case .closed, .ending: return
        case .open(let socket), .flushing(let socket):
            socket.stopReading()
            phase = .ending(socket, error)
        case .resolving, .connecting:
            closeHandles()
            phase = .ending(nil, error)
        }
        actAtIterationEnd()
    }

    /// Sends output until `limit` is reached or the send buffer is full, in which case it waits for the socket to become writable.
    private func sendOutput(through socket: TCPSocket, upTo limit: Int = .max) {
        if let encryption { return sendOutput(through: socket, upTo: limit, with: encryption) }
        var turnByteCount = 0
        while !socket.isWaitingForRoom, !output.isEmpty, turnByteCount < limit {
            let (sentByteCount, isBlocked, code) = output.withFirstBytes { bytes in
                let next = bytes.extracting(first: Self.sentByteCountPerTurn)
                let (count, code) = TCPSocket.send(next, through: socket.descriptor)
                return (count, count < next.count, code)
            }
            if let code { return fail(code) }
            turnByteCount += sentByteCount
            if sentByteCount > 0 { output.removeFirst(sentByteCount, returningTo: &loop.outputBuffers) }
            if isBlocked { socket.waitForRoom() }
        }
    }

    /// Whether there is output that could be sent now.
    private var hasMoreToSend: Bool {
        !output.isEmpty && encryption?.session.isEstablished ?? true
    }

    /// Handles a failed send.
    func fail(_ code: SystemErrorCode) { outputFailed(by: error(for: code)) }

    func outputFailed(by error: SocketError) {
        guard outlivesPeer else { return end(error) }
        output.removeAll(returningTo: &loop.outputBuffers)
        isOutputLost = true
    }

    private func error(for code: SystemErrorCode) -> SocketError {
        remoteAddress.map { SocketError(code, at: $0) } ?? SocketError(code)
    }

    private func closeHandles() {
        switch phase {
        case .resolving(let resolution, let deadline):
            resolution.cancel()
            deadline.close()
        case .connecting(let socket, _, let deadline):
            socket.close()
            deadline.close()
        case .open, .flushing, .ending:
            phase.socket?.close()
        case .closed: break
        }
    }

    private func report(_ error: SocketError?) {
        release()?(error)
    }

    /// Releases all resources and callbacks; returns `onClosed`, which the caller may still have to call.
    private func release() -> ((SocketError?) -> Void)? {
        closeHandles()
        phase = .closed
        output.removeAll(returningTo: &loop.outputBuffers)
        encryption?.close()
        encryption = nil
        place = nil
        let callback = onClosed
        onConnected = nil
        onRead = nil
        onDrained = nil
        onSent = nil
        onInputEnded = nil
        onClosed = nil
        return callback
    }
}
