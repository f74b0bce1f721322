import GridCollections
import GridDeterminism
import GridIdentity
import GridLink
import GridRuntime
import GridTransport
import Synchronization

#if canImport(Glibc)
    import Glibc
#else
    import Darwin
#endif

/// Two transports on loops of their own, as two nodes have them, and one connection over the loopback interface.
struct TransportBenchmark {
    /// What goes over the connection.
    enum Load: CaseIterable {
        /// Messages of 100 bytes in one direction, of which 64 are written at once.
        case batches
        /// A message of 100 bytes and an answer, one after the other.
        case requests
        /// Messages of 1 MiB in one direction.
        case values

        /// With the header of its frame.
        var messageByteCount: Int {
            switch self {
            case .batches, .requests: 112
            case .values: 1 << 20
            }
        }

        var messagesPerWrite: Int { self == .batches ? 64 : 1 }

        var messageCount: Int {
            switch self {
            case .batches: 2_000_000
            case .requests: 20_000
            case .values: 500
            }
        }

        var description: String {
            switch self {
            case .batches: "100 B, 64 at once"
            case .requests: "100 B, then an answer"
            case .values: "1 MiB"
            }
        }
    }

    /// What one run took.
    struct Cost {
        /// Of both ends together.
        var processorTime: Duration
        var time: Duration
    }

    let load: Load
    let carrier: any Carrier

    /// At how many bytes the sender waits until some have left.
    fileprivate static let windowByteCount = 4 << 20

    /// Sends everything once.
    func run() throws -> Cost {
        let loops = EventLoopGroup(count: 2, name: "bench")
        try loops.start()
        defer { loops.stop() }
        guard let loopback = NodeAddress("127.0.0.1:0") else { throw SocketError.closed }
        let (carrier, load, ending) = (carrier, load, Ending())
        let listener = try carrier.listen(at: loopback)
        loops[1].submit {
            let receiver = Receiver(load, over: carrier, on: loops[1], ending)
            // Without a listener the run does not end, which nobody overlooks.
            try? listener.start(on: loops[1], onRefusal: { _ in }) { connection in
                guard let stream = try? connection.adopt(on: loops[1]) else { return }
                receiver.serve(stream)
            }
        }
        let clock = SystemClock()
        loops[0].submit {
            let transport = LinkTransport(carrier, on: loops[0], connectTimeout: .seconds(10))
            Sender(load, over: transport).start(to: listener.boundAddress) { ending.begin() }
        }
        ending.wait()
        return ending.cost(at: clock)
    }

    /// Says when the sender began and the receiver had everything.
    private final class Ending: Sendable {
        private let start = Locked((ProcessorTime.now, SystemClock().monotonic))
        private let isReached = Atomic(false)

        func begin() { start.withLock { $0 = (ProcessorTime.now, SystemClock().monotonic) } }
        func reach() { isReached.store(true, ordering: .releasing) }

        func wait() {
            // Looking now and then takes no time worth counting.
            while !isReached.load(ordering: .acquiring) { usleep(1_000) }
        }

        func cost(at clock: SystemClock) -> Cost {
            let (processorTime, instant) = start.withLock { $0 }
            return Cost(
                processorTime: ProcessorTime.now - processorTime,
                time: clock.monotonic.elapsed(since: instant))
        }
    }

    /// Confined to its loop.
    private final class Sender: @unchecked Sendable {
        // `@unchecked Sendable`: made and used on one loop.

        private let load: Load
        private let transport: LinkTransport
        private let bytes: [UInt8]
        private let link = LinkID(rawValue: 0)
        private var remainingWriteCount: Int
        private var waitingByteCount = 0

        init(_ load: Load, over transport: LinkTransport) {
            self.load = load
            self.transport = transport
            bytes = [UInt8](repeating: 7, count: load.messageByteCount * load.messagesPerWrite)
            remainingWriteCount = load.messageCount / load.messagesPerWrite
        }

        func start(to address: NodeAddress, _ begin: @escaping () -> Void) {
            transport.onOpened = { _ in
                begin()
                self.send()
            }
            transport.onSent = { _, byteCount in
                self.waitingByteCount -= byteCount
                if self.load != .requests { self.send() }
            }
            transport.onReceived = { _, _ in self.send() }
            transport.perform([.open(link, address)])
        }

        private func send() {
            // Part of a message may have left, which makes no room for a whole one.
            while remainingWriteCount > 0, waitingByteCount < TransportBenchmark.windowByteCount {
                remainingWriteCount -= 1
                waitingByteCount += bytes.count
                transport.perform([.write(link, bytes)])
                if load == .requests { return }
            }
        }
    }

    /// Confined to its loop.
    private final class Receiver: @unchecked Sendable {
        // `@unchecked Sendable`: made and used on one loop.

        private let load: Load
        private let transport: LinkTransport
        private let ending: Ending
        private let link = LinkID(rawValue: 0)
        private let answer: [UInt8]
        private var missingByteCount: Int

        init(_ load: Load, over carrier: any Carrier, on loop: EventLoop, _ ending: Ending) {
            self.load = load
            self.ending = ending
            transport = LinkTransport(carrier, on: loop, connectTimeout: .seconds(10))
            answer = [UInt8](repeating: 7, count: load.messageByteCount)
            missingByteCount = load.messageByteCount * load.messageCount
        }

        func serve(_ stream: any PeerStream) {
            transport.onReceived = { link, bytes in
                self.missingByteCount -= bytes.count
                if self.load == .requests { self.transport.perform([.write(link, self.answer)]) }
                if self.missingByteCount <= 0 { self.ending.reach() }
            }
            transport.serve(stream, as: link)
        }
    }
}
