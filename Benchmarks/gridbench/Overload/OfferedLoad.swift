import GridCommandLine
import GridDeterminism

#if canImport(Glibc)
    import Glibc
#else
    import Darwin
#endif

/// Clients that send requests at a fixed rate without waiting for replies, all served by the calling thread.
///
/// A client skips the requests that are due while those of its last 100 ms are unanswered, as one with a bounded queue does.
struct OfferedLoad {
    /// What the clients have got.
    struct Result {
        /// The successful replies per second while requests were sent.
        var goodput = 0.0
        var errorCount = 0
        var firstError: String?
    }

    private final class Client {
        let socket: ClientSocket
        var replies = ReplyCounter()
        /// The next request to begin, and the bytes of begun ones that the system has not taken.
        var next: Int
        var unsent = 0..<0
        var dueCount = 0
        var openCount = 0

        init(port: UInt16, firstRequest: Int) throws(CommandProblem) {
            socket = try ClientSocket(port: port)
            next = firstRequest
        }
    }

    private static let queueSeconds = 0.1
    /// How long the last replies may take.
    private static let drainTime = Duration.seconds(60)

    /// All requests one after the other, and where each begins; every client goes round them from a place of its own.
    private let stream: [UInt8]
    private let offsets: [Int]
    private var random = SeededRandom(seed: 2)
    private var buffer = [UInt8](repeating: 0, count: 256 << 10)

    init(_ requests: [[UInt8]]) {
        stream = requests.flatMap(\.self)
        offsets = requests.reduce(into: [0]) { $0.append($0[$0.count - 1] + $1.count) }
    }

    var requestCount: Int { offsets.count - 1 }

    /// Connects clients to the ports in turn, has each offer `rate` requests per second, and waits for the last replies.
    ///
    /// `onEnd` is called when the last request has been sent.
    mutating func run(
        clientCount: Int, to ports: [UInt16], rate: Double, for duration: Duration, onEnd: () -> Void = {}
    ) throws(CommandProblem) -> Result {
        var clients: [Client] = []
        for index in 0..<clientCount {
            clients.append(
                try Client(
                    port: ports[index % ports.count], firstRequest: random.next(below: requestCount)))
        }
        let (start, depth) = (ContinuousClock.now, max(2, Int(rate * Self.queueSeconds)))
        var (result, replyCount) = (Result(), 0)
        while ContinuousClock.now < start + duration {
            let elapsed = (ContinuousClock.now - start).inSeconds
            for (index, client) in clients.enumerated() {
                let dueCount = Int(elapsed * rate + Double(index) / Double(clientCount))
                begin(
                    min(dueCount - exchange(&client.dueCount, with: dueCount), depth - client.openCount),
                    at: client)
            }
            replyCount += try transfer(clients)
        }
        result.goodput =
            Double(replyCount - clients.reduce(0) { $0 + $1.replies.errorCount }) / duration.inSeconds
        onEnd()
        while clients.contains(where: { $0.openCount > 0 }) {
            guard ContinuousClock.now < start + duration + Self.drainTime else {
                throw CommandProblem(message: "requests are unanswered after \(Self.drainTime)")
            }
            _ = try transfer(clients)
        }
        result.errorCount = clients.reduce(0) { $0 + $1.replies.errorCount }
        result.firstError = clients.lazy.compactMap(\.replies.firstError).first
        return result
    }

    private func begin(_ count: Int, at client: Client) {
        if client.unsent.isEmpty {
            client.next %= requestCount
            client.unsent = offsets[client.next]..<offsets[client.next]
        }
        let end = min(client.next + count, requestCount)
        client.openCount += end - client.next
        (client.next, client.unsent) = (end, client.unsent.lowerBound..<offsets[end])
    }

    /// Sends and receives what is possible within a millisecond; returns how many replies have come.
    private mutating func transfer(_ clients: [Client]) throws(CommandProblem) -> Int {
        usleep(1_000)
        var polled = clients.map {
            pollfd(
                fd: $0.socket.descriptor, events: Int16($0.unsent.isEmpty ? POLLIN : POLLIN | POLLOUT),
                revents: 0)
        }
        // The list outlives the call, and is as long as it says.
        _ = unsafe poll(&polled, nfds_t(polled.count), 0)
        var replyCount = 0
        for (client, events) in zip(clients, polled.map { Int32($0.revents) }) {
            if events & POLLOUT != 0 {
                // The bytes outlive the call.
                let count = unsafe stream[client.unsent].withUnsafeBytes {
                    unsafe send(client.socket.descriptor, $0.baseAddress, $0.count, Int32(MSG_DONTWAIT))
                }
                client.unsent = client.unsent.dropFirst(max(0, count))
            }
            guard events & ~POLLOUT != 0 else { continue }
            let byteCount = try client.socket.receive(into: &buffer)
            let count = client.replies.count(in: buffer.span.extracting(first: byteCount))
            client.openCount -= count
            replyCount += count
        }
        return replyCount
    }
}
