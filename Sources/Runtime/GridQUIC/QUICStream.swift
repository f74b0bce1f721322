import GridDeterminism
import GridIdentity
import GridRuntime
import GridTLS
import GridTransport

/// One QUIC connection on a loop, with a UDP socket of its own.
///
///     resolving ─► shaking hands ─► open ─► (flushing) ─► closed
///
/// Confined to the thread of its loop. It lives until it is closed by either side, handed over, or stopped together with its
/// loop; then it lets go of its callbacks, so they may hold references back to it.
final class QUICStream: PeerStream, LoopStream {
    /// The maximum number of reads before the loop serves other sockets.
    private static let maximumArrivalCountPerTurn = 16

    /// The size of one batch of packets; the operating system takes no more in one call.
    private static let batchByteCount = 64_000
    /// The maximum number of batches sent before the loop serves other sockets.
    private static let batchCountPerTurn = 4

    private enum Phase {
        case opening
        case open
        /// The connection closes when the peer has acknowledged all output.
        case flushing
        /// The connection has ended, and `onClosed` is called at the end of the iteration.
        case ending(SocketError?)
        case closed
    }

    let loop: EventLoop
    private(set) var remoteAddress: NodeAddress?
    var place: ConnectionAllowance.Place?

    var onConnected: (() -> Void)?
    var onRead: ((Span<UInt8>) -> Void)?
    var onDatagram: ((Span<UInt8>) -> Void)?
    var onSent: ((Int) -> Void)?
    var onClosed: ((SocketError?) -> Void)?

    var provenNames: [MemberURI]? { session.provenNames }

    /// The remaining addresses of an outbound connection; `nil` once it is established.
    private var search: AddressSearch?
    private var session: QUICSession
    private var socket: DatagramSocket?
    private var watch: SocketWatch?
    private let timer: LoopTimer
    /// The connect timeout of an outbound connection.
    private var deadline: LoopTimer?
    private var phase = Phase.opening
    private var isDueAtIterationEnd = false
    /// Whether to read the packets left in the socket when the system reports that the peer is gone.
    private var wantsLastInput = true
    /// The packets that did not fit into the socket's send buffer, and the size of each.
    private var blocked: (packets: OutputBuffer, segmentByteCount: Int)?

    init(_ session: QUICSession, on loop: EventLoop, to address: NodeAddress?) {
        self.session = session
        self.loop = loop
        remoteAddress = address
        timer = LoopTimer(on: loop)
        if session.state == .established { phase = .open }
    }

    // MARK: Beginning

    /// Connects to ``remoteAddress``, which may have to be looked up.
    func connect(by search: AddressSearch) {
        guard let address = remoteAddress else { preconditionFailure("connecting without an address") }
        self.search = search
        let deadline = LoopTimer(on: loop)
        deadline.onFire = { [weak self] in self?.end(.timedOut(address)) }
        deadline.arm(at: search.end)
        self.deadline = deadline
        if let literal = SocketAddress(literal: address) { return connect(to: literal) }
        search.lookUp(address) { [self] addresses in
            self.search?.addresses = addresses.compactMap(SocketAddress.init(literal:))
            // `end` tries the first address, and reports this error only if there is none.
            end(.cannotResolve(host: address.host))
        }
    }

    /// Tries the next address of a host name; returns `false` when there is none.
    private func connectToNextAddress() -> Bool {
        guard isOpening, let attempt = search?.next(at: loop.now) else { return false }
        watch?.close()
        (watch, socket, blocked, wantsLastInput) = (nil, nil, nil, true)
        session = attempt.session
        deadline?.arm(at: attempt.deadline)
        connect(to: attempt.address)
        return true
    }

    private func connect(to address: SocketAddress) {
        do throws(SocketError) {
            try serve(try DatagramSocket.connected(to: address))
        } catch {
            end(error)
        }
    }

    /// Uses `socket` from now on.
    func serve(_ socket: DatagramSocket) throws(SocketError) {
        let watch = try SocketWatch(socket.descriptor, on: loop)
        self.socket = socket
        self.watch = watch
        // The strong captures keep the stream alive as long as its socket is watched.
        watch.onReadable = { [self] in receive() }
        watch.onWritable = { [self] in actAtIterationEnd() }
        watch.onLoopStop = { [self] in loopStops() }
        timer.onFire = { [weak self] in
            guard let self else { return }
            session.wake(at: loop.now)
            noteState()
        }
        // The session may already have output to send, or input that arrived earlier.
        actAtIterationEnd()
    }

    // MARK: Output

    var maximumDatagramByteCount: Int { session.maximumDatagramByteCount }

    func write(_ bytes: [UInt8]) {
        guard takesOutput else { return }
        if isOpening { search?.output += bytes }
        session.write(bytes.span)
        actAtIterationEnd()
    }

    func writeDatagram(_ bytes: [UInt8]) {
        guard takesOutput else { return }
        session.writeDatagram(bytes.span)
        actAtIterationEnd()
    }

    private var isOpening: Bool {
        if case .opening = phase { true } else { false }
    }

    private var isEnding: Bool {
        if case .ending = phase { true } else { false }
    }

    private var takesOutput: Bool {
        switch phase {
        case .opening, .open, .ending: true
        case .flushing, .closed: false
        }
    }

    // MARK: Ending

    func close() {
        sendLastOutput()
        sayFarewell()
        _ = release()
    }

    func closeAfterFlush() {
        switch phase {
        case .open:
            phase = .flushing
            actAtIterationEnd()
        case .opening: end(nil)
        case .flushing, .ending, .closed: break
        }
    }

    func handoff() throws(SocketError) -> any HandedOverStream {
        // A session that has ended since it delivered its input is not handed over.
        guard case .open = phase, session.state == .established, let socket else { throw .closed }
        let handedOff = HandedOverQUICStream(
            socket: socket, session: session, remoteAddress: remoteAddress, place: place)
        _ = release()
        return handedOff
    }

    func loopStops() {
        switch phase {
        case .closed: break
        case .ending(let error): release()?(error)
        case .opening, .open, .flushing:
            sendLastOutput()
            sayFarewell()
            release()?(.loopStopped)
        }
    }

    /// Sends the pending output once before closing, as TCP would, but without retransmission.
    private func sendLastOutput() {
        wantsLastInput = false
        if case .open = phase { sendPackets() }
    }

    /// Ends the connection, which is reported at the end of the iteration, unless there is another address to try.
    private func end(_ error: SocketError?) {
        if let error, !error.isAnswer, connectToNextAddress() { return }
        switch phase {
        case .closed, .ending: return
        case .opening, .open, .flushing: phase = .ending(error)
        }
        actAtIterationEnd()
    }

    /// Releases all resources and callbacks; returns `onClosed`, which the caller may still have to call.
    private func release() -> ((SocketError?) -> Void)? {
        phase = .closed
        timer.close()
        deadline?.close()
        deadline = nil
        watch?.close()
        watch = nil
        socket = nil
        place = nil
        let callback = onClosed
        onConnected = nil
        onRead = nil
        onDatagram = nil
        onSent = nil
        onClosed = nil
        return callback
    }
}

// MARK: - Input

extension QUICStream {
    private func receive() {
        for _ in 0..<Self.maximumArrivalCountPerTurn {
            guard let socket else { return }
            // Safe because `memory` is not used after the closure returns.
            let result = unsafe loop.withReadBuffer { memory in
                Result { () throws(SocketError) in
                    guard let arrival = try unsafe socket.receive(into: memory) else { return false }
                    unsafe arrival.forEachDatagram(in: memory) { session.receive($0, at: loop.now) }
                    return true
                }
            }
            switch result {
            case .success(true): noteState()
            case .success(false): return
            case .failure(let error): return endAfterInput(error)
            }
        }
    }

    /// Ends the connection, but after a reset first reads the remaining packets, because the system reports the error ahead of them.
    ///
    /// They may hold the peer's last answers, or its reason for refusing the handshake.
    private func endAfterInput(_ error: SocketError) {
        guard error == .connectionReset else { return end(error) }
        let failed = socket
        if exchange(&wantsLastInput, with: false) { receive() }
        // The input may have ended this attempt, and another address is being tried.
        guard socket === failed else { return }
        if let remoteAddress, isOpening { end(.connectionRefused(remoteAddress)) } else { end(error) }
    }

    /// Delivers the received input and any change of the session's state to the callbacks.
    private func noteState() {
        actAtIterationEnd()
        let state = session.state
        if isOpening, state == .established {
            phase = .open
            let isAskedFor = deadline != nil
            deadline?.close()
            (deadline, search) = (nil, nil)
            if isAskedFor { onConnected?() }
        }
        guard case .open = phase else { return endIfOver(state) }
        session.takeDatagrams { onDatagram?($0) }
        // A callback may have closed the stream, or handed it over with its unread input.
        if case .open = phase { session.takeInput { onRead?($0) } }
        endIfOver(state)
    }

    private func endIfOver(_ state: QUICSession.State) {
        switch state {
        case .shakingHands, .established: break
        case .ended: end(nil)
        case .failed(let failure): end(.untrusted(failure))
        }
    }
}

// MARK: - Iteration end

extension QUICStream {
    func endIteration() {
        if case .closed = phase { return }
        // The handshake may have ended before the callbacks were set.
        if isOpening, session.state != .shakingHands { noteState() }
        // Bytes count as sent once the peer has acknowledged them. This is reported before sending, so that what the callback writes goes
        // out in this iteration.
        if !isEnding { onSent?(session.waitingByteCount) }
        isDueAtIterationEnd = false
        sendPackets()
        switch phase {
        case .closed: return
        case .ending(let error):
            sayFarewell()
            release()?(error)
            return
        case .flushing where session.waitingByteCount == 0:
            sayFarewell()
            release()?(nil)
            return
        case .opening, .open, .flushing: armTimer()
        }
    }

    private func actAtIterationEnd() {
        guard !isDueAtIterationEnd else { return }
        isDueAtIterationEnd = true
        loop.flushAtIterationEnd(self)
    }

    private func armTimer() {
        if let deadline = session.deadline { timer.arm(at: deadline) } else { timer.disarm() }
    }

    private func sendPackets() {
        guard let socket else { return }
        if let (packets, segmentByteCount) = blocked {
            blocked = nil
            guard send(packets, segmentByteCount, through: socket) else { return }
        }
        for _ in 0..<Self.batchCountPerTurn {
            let packets = loop.outputBuffers.take()
            let segmentByteCount = packets.append(upTo: Self.batchByteCount) { output in
                session.send(at: loop.now, into: &output)
            }
            guard send(packets, segmentByteCount, through: socket) else { return }
        }
        // Let the loop serve other sockets before sending more.
        actAtIterationEnd()
    }

    /// Sends packets; returns whether there were any, and there may be room for more.
    private func send(
        _ packets: OutputBuffer, _ segmentByteCount: Int, through socket: DatagramSocket
    ) -> Bool {
        defer { if blocked == nil { loop.outputBuffers.giveBack(packets) } }
        switch Self.deliver(packets, segmentByteCount, through: socket) {
        case nil: break
        case .lost where isOpening:
            if let remoteAddress { end(.unreachable(remoteAddress)) }
        case .sent, .lost:
            watch?.isWaitingForRoom = false
            return true
        case .blocked:
            blocked = (packets, segmentByteCount)
            watch?.isWaitingForRoom = true
        case .failed(let error): endAfterInput(error)
        }
        return false
    }

    /// Sends the closing packet; if it is lost, the peer finds out when it next sends.
    private func sayFarewell() {
        guard let socket else { return }
        let packet = loop.outputBuffers.take()
        packet.append(upTo: QUICSession.minimumOutputByteCount) { session.end(at: loop.now, into: &$0) }
        _ = Self.deliver(packet, packet.count, through: socket)
        loop.outputBuffers.giveBack(packet)
    }

    /// Hands packets to the operating system; `nil` when there are none.
    private static func deliver(
        _ packets: OutputBuffer, _ segmentByteCount: Int, through socket: DatagramSocket
    ) -> DatagramSocket.Delivery? {
        packets.withUnsent { bytes in
            guard !bytes.isEmpty else { return nil }
            // Safe because `send` does not keep the pointer.
            return unsafe bytes.withUnsafeBytes {
                unsafe socket.send($0, segmentByteCount: segmentByteCount)
            }
        }
    }
}
