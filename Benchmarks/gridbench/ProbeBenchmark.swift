import GridCollections
import GridDeterminism
import GridIdentity
import GridLink
import GridRuntime
import GridTransport

#if canImport(Glibc)
    import Glibc
#else
    import Darwin
#endif

/// Probes and their answers between two nodes, while another connection of theirs sends as fast as it can.
struct ProbeBenchmark {
    /// Where the other connection is served.
    enum Company: CaseIterable {
        /// There is none.
        case nobody
        /// By other loops than the probes.
        case otherLoops
        /// By the same loops as the probes.
        case sameLoops

        var description: String {
            switch self {
            case .nobody: "alone"
            case .otherLoops: "and a transfer"
            case .sameLoops: "on its loop"
            }
        }
    }

    let company: Company
    let carrier: any Carrier

    private static let probeCount = 1_000
    private static let interval = Duration.milliseconds(2)
    private static let link = LinkID(rawValue: 0)

    /// Returns how long each probe took, in ascending order.
    func run() throws -> [Duration] {
        // The first two are like the control loops of nodes, unless they have to serve the transfer as well.
        let loops = (0..<4).map { number in
            EventLoop(name: "bench-\(number)", runsPromptly: number < 2 && company != .sameLoops)
        }
        defer { for loop in loops { loop.stop() } }
        for loop in loops { try loop.start() }
        let answering = try listen(on: loops[1]) { transport, bytes in
            transport.perform([.write(Self.link, [UInt8](copying: bytes))])
        }
        if company != .nobody {
            let (source, target) = company == .sameLoops ? (loops[0], loops[1]) : (loops[2], loops[3])
            let listener = try listen(on: target) { _, _ in }
            let carrier = carrier
            source.submit { Self.flood(listener.boundAddress, over: carrier, on: source) }
        }
        let times = Locked<[Duration]>([])
        let carrier = carrier
        loops[0].submit {
            Self.probe(answering.boundAddress, over: carrier, on: loops[0]) { time in
                times.withLock { $0.append(time) }
            }
        }
        // Looking now and then takes no time worth counting.
        while times.withLock({ $0.count }) < Self.probeCount { usleep(10_000) }
        return times.withLock { $0.sorted() }
    }

    /// Accepts one connection, and passes on what comes over it.
    private func listen(
        on loop: EventLoop, _ receive: @escaping @Sendable (LinkTransport, Span<UInt8>) -> Void
    ) throws -> any PeerListener {
        guard let loopback = NodeAddress("127.0.0.1:0") else { throw SocketError.closed }
        let (listener, carrier) = (try carrier.listen(at: loopback), carrier)
        loop.submit {
            let transport = LinkTransport(carrier, on: loop, connectTimeout: .seconds(10))
            transport.onReceived = { _, bytes in receive(transport, bytes) }
            // Without a listener the run does not end, which nobody overlooks.
            try? listener.start(on: loop, onRefusal: { _ in }) { connection in
                guard let stream = try? connection.adopt(on: loop) else { return }
                transport.serve(stream, as: Self.link)
            }
        }
        return listener
    }

    /// Sends for ever, a few megabytes ahead of what has left.
    private static func flood(_ address: NodeAddress, over carrier: any Carrier, on loop: EventLoop) {
        let transport = LinkTransport(carrier, on: loop, connectTimeout: .seconds(10))
        let bytes = [UInt8](repeating: 7, count: 1 << 20)
        transport.onOpened = { link in
            for _ in 0..<4 { transport.perform([.write(link, bytes)]) }
        }
        var sentByteCount = 0
        transport.onSent = { link, byteCount in
            sentByteCount += byteCount
            while sentByteCount >= bytes.count {
                sentByteCount -= bytes.count
                transport.perform([.write(link, bytes)])
            }
        }
        transport.perform([.open(link, address)])
    }

    /// Sends a probe now and then, and reports how long each answer took.
    private static func probe(
        _ address: NodeAddress, over carrier: any Carrier, on loop: EventLoop,
        _ report: @escaping (Duration) -> Void
    ) {
        let transport = LinkTransport(carrier, on: loop, connectTimeout: .seconds(10))
        let (timer, clock) = (LoopTimer(on: loop), SystemClock())
        var sentAt = Instant.zero
        timer.onFire = {
            sentAt = clock.monotonic
            transport.perform([.write(link, [UInt8](repeating: 7, count: 100))])
        }
        transport.onOpened = { _ in timer.arm(at: loop.now + interval) }
        transport.onReceived = { _, _ in
            report(clock.monotonic.elapsed(since: sentAt))
            timer.arm(at: loop.now + interval)
        }
        transport.perform([.open(link, address)])
    }
}
