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
    /// How many times the socket is read before the loop looks after others.
    private static let maximumArrivalCountPerTurn = 16

    /// How much is sent at once; the operating system takes no more.
    private static let batchByteCount = 64_000
    /// How often that is done before the loop looks after others.
    private static let batchCountPerTurn = 4

    private enum Phase {
        case opening
        case open
        /// Ends when the peer has confirmed all output.
        case flushing
        /// Over, which is reported at the end of the iteration.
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

    /// Of use until one of the addresses has answered.
    private var search: AddressSearch?
    private var session: QUICSession
    private var socket: DatagramSocket?
    private var watch: SocketWatch?
    private let timer: LoopTimer
    /// Until when a connection that was asked for must stand.
    private var deadline: LoopTimer?
    private var phase = Phase.opening
    private var isDueAtIterationEnd = false
    /// Whether what is left in the socket is still to be read when the peer turns out to be gone.
    private var wantsLastInput = true
    /// Packets for which there was no room, and how long each is.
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
            // If there is none; otherwise the first one is tried.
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
        // The stream lives as long as its socket is watched.
        watch.onReadable = { [self] in receive() }
        watch.onWritable = { [self] in actAtIterationEnd() }
        watch.onLoopStop = { [self] in loopStops() }
        timer.onFire = { [weak self] in
            guard let self else { return }
            session.wake(at: loop.now)
            noteState()
        }
        // There may be something to say, or to hear that came before.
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
        // What a session said that has ended since is nobody's business any more.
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

    /// As with TCP, what was written before the end still leaves, though nothing is sent twice.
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

    /// Lets go of everything; returns the callback that may still have to be called.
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
            // The memory is lent until the closure returns.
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

    /// The system reports that a peer has gone before it delivers the packets that the peer had sent.
    ///
    /// Those may hold its last answers, or its reason for refusing the handshake.
    private func endAfterInput(_ error: SocketError) {
        guard error == .connectionReset else { return end(error) }
        let failed = socket
        if exchange(&wantsLastInput, with: false) { receive() }
        // The input may have ended this attempt, and another address is being tried.
        guard socket === failed else { return }
        if let remoteAddress, isOpening { end(.connectionRefused(remoteAddress)) } else { end(error) }
    }

    /// Passes on what has arrived, and what has become of the session.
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
        // Somebody may have closed the stream, or handed it over with what it has not read.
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
        // What came before the stream had an owner has not been looked at.
        if isOpening, session.state != .shakingHands { noteState() }
        // Bytes have left when the peer has confirmed them, not when they are sent: whoever waits for that writes now, and
        // what he writes goes at once.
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
        // Others have their turn before this goes on.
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

    /// Tells the peer that the connection ends; if that is lost, it finds out when it says something.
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
            // The bytes are lent for the call.
            return unsafe bytes.withUnsafeBytes {
                unsafe socket.send($0, segmentByteCount: segmentByteCount)
            }
        }
    }
}
