import GridCommandLine
import GridDeterminism

#if canImport(Glibc)
    import Glibc
#else
    import Darwin
#endif

/// Many clients of one server, all served by the calling thread.
///
/// Each sends a batch of requests at once, and the next one when all are answered.
struct ClientLoad {
    /// What came of it.
    struct Result {
        var requestCount = 0
        var duration = Duration.zero
        /// From when a batch was due until its last answer, in no order.
        var latencies: [Duration] = []
    }

    private let clients: [Client]
    private let form: RequestForm
    private var workload: ClientWorkload
    private var buffer = [UInt8](repeating: 0, count: 64 << 10)

    /// A connection, and what it waits for.
    private final class Client {
        let socket: ClientSocket
        var awaitedByteCount = 0
        var dueAt = ContinuousClock.now

        init(port: UInt16) throws(CommandProblem) { socket = try ClientSocket(port: port) }
    }

    init(clientCount: Int, of server: ServerUnderTest, _ workload: ClientWorkload, valueByteCount: Int)
        throws(CommandProblem)
    {
        form = RequestForm(server.kind.dialect, valueByteCount: valueByteCount)
        self.workload = workload
        var clients: [Client] = []
        for _ in 0..<clientCount { clients.append(try Client(port: server.port)) }
        self.clients = clients
    }

    /// Writes every key once, so that all reads find something.
    mutating func fill() throws(CommandProblem) {
        for first in stride(from: 0, to: workload.keyCount, by: 100) {
            let numbers = first..<min(first + 100, workload.keyCount)
            clients[0].awaitedByteCount = numbers.count * form.byteCountOfReceipt
            try clients[0].socket.send(numbers.flatMap(form.write))
            while clients[0].awaitedByteCount > 0 { try receive(clients[0]) }
        }
    }

    /// Has the clients send `batchCount` batches together, each of `depth` requests.
    ///
    /// A batch is due `interval` after the one before, and waits for a free client. Without an interval all send as fast as they can.
    mutating func run(
        _ operation: ClientWorkload.Kind, depth: Int, batchCount: Int, every interval: Duration = .zero
    ) throws(CommandProblem) -> Result {
        // Made before, and enough of them to name about every key.
        let batches = (0..<min(batchCount, 1_000 + workload.keyCount / depth)).map { _ in
            batch(operation, depth: depth)
        }
        let start = ContinuousClock.now
        var result = Result()
        result.latencies.reserveCapacity(batchCount)
        var idle = Array(clients.indices)
        var polled = clients.map { pollfd(fd: $0.socket.descriptor, events: Int16(POLLIN), revents: 0) }
        var sentCount = 0
        while result.latencies.count < batchCount {
            while let free = idle.last, sentCount < batchCount {
                let now = ContinuousClock.now
                let dueAt = interval == .zero ? now : start + interval * sentCount
                guard dueAt <= now else { break }
                idle.removeLast()
                clients[free].dueAt = dueAt
                let (bytes, answerByteCount) = batches[sentCount % batches.count]
                clients[free].awaitedByteCount = answerByteCount
                try clients[free].socket.send(bytes)
                sentCount += 1
            }
            // While a batch is due soon, the thread must not sleep.
            let patience: Int32 = interval == .zero || sentCount == batchCount ? 10_000 : 0
            // The list outlives the call, and is as long as it says.
            let count = unsafe poll(&polled, nfds_t(polled.count), patience)
            if count == 0, patience > 0 {
                throw CommandProblem(message: "the server has not answered for ten seconds")
            }
            for index in polled.indices where polled[index].revents != 0 {
                try receive(clients[index])
                guard clients[index].awaitedByteCount == 0 else { continue }
                result.latencies.append(ContinuousClock.now - clients[index].dueAt)
                idle.append(index)
            }
        }
        result.duration = ContinuousClock.now - start
        result.requestCount = batchCount * depth
        return result
    }

    private mutating func batch(_ operation: ClientWorkload.Kind, depth: Int) -> (
        bytes: [UInt8], answerByteCount: Int
    ) {
        (0..<depth).reduce(into: (bytes: [], answerByteCount: 0)) { batch, _ in
            let (key, isWrite) = workload.next(of: operation)
            batch.bytes += isWrite ? form.write(key) : form.read(key)
            batch.answerByteCount += isWrite ? form.byteCountOfReceipt : form.byteCountOfHit
        }
    }

    private mutating func receive(_ client: Client) throws(CommandProblem) {
        client.awaitedByteCount -= try client.socket.receive(into: &buffer)
        guard client.awaitedByteCount >= 0 else {
            throw CommandProblem(message: "the server answers something else")
        }
    }
}
