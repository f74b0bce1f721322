import GridCommandLine

#if canImport(Glibc)
    import Glibc
#else
    import Darwin
#endif

/// Connections that each carry one batch at a time, and check every byte of its replies.
struct ClientConnections {
    /// What came of an exchange.
    struct Result {
        var requestCount = 0
        var duration = Duration.zero
        /// From when a batch was due until its last reply, in no order.
        var latencies: [Duration] = []
    }

    /// A connection, and what it waits for.
    private final class Client {
        let socket: ClientSocket
        let server: Int
        var batch: RequestBatch
        var receivedByteCount = 0
        var dueAt = ContinuousClock.now

        init(server: Int, port: UInt16) throws(CommandProblem) {
            self.server = server
            batch = RequestBatch(server: server)
            socket = try ClientSocket(port: port)
        }
    }

    /// What one server has yet to be sent, so that a busy server does not hold up the others.
    private struct Queue {
        /// The positions of its batches in the schedule.
        var positions: ArraySlice<Int> = []
        var idle: [Client] = []
    }

    private static let timeout = Duration.seconds(ClientSocket.timeoutInSeconds)

    private let clients: [Client]
    private let serverCount: Int
    private var buffer = [UInt8](repeating: 0, count: 64 << 10)

    /// Connects to the ports in turn.
    init(count: Int, to ports: [UInt16]) throws(CommandProblem) {
        precondition(count >= ports.count, "\(count) connections cannot reach \(ports.count) servers")
        serverCount = ports.count
        clients = try (0..<count).map { index throws(CommandProblem) in
            try Client(server: index % ports.count, port: ports[index % ports.count])
        }
    }

    /// Sends `count` batches, going round `batches`, and returns when all are answered.
    ///
    /// With an interval the load is an open loop: batch n is due n intervals after the start, and the wait for a
    /// free connection counts as latency. Without one, a batch is due when a connection is free.
    mutating func exchange(
        _ batches: [RequestBatch], count: Int, every interval: Duration = .zero
    ) throws(CommandProblem) -> Result {
        var queues = [Queue](repeating: Queue(), count: serverCount)
        for client in clients { queues[client.server].idle.append(client) }
        for position in 0..<count {
            queues[batches[position % batches.count].server].positions.append(position)
        }
        var polled = clients.map { pollfd(fd: $0.socket.descriptor, events: Int16(POLLIN), revents: 0) }
        var result = Result()
        result.latencies.reserveCapacity(count)
        let start = ContinuousClock.now
        var answeredAt = start
        while result.latencies.count < count {
            var wait = Self.timeout
            for server in queues.indices {
                wait = min(wait, try Self.send(from: &queues[server], batches, start: start, every: interval))
            }
            // Rounded down, so the thread spins for the last millisecond before a batch is due.
            // The list outlives the call, and is as long as it says.
            _ = unsafe poll(&polled, nfds_t(polled.count), Int32(wait.inSeconds * 1_000))
            for index in polled.indices where polled[index].revents != 0 {
                let client = clients[index]
                guard try receive(client) else { continue }
                answeredAt = .now
                result.latencies.append(answeredAt - client.dueAt)
                result.requestCount += client.batch.requestCount
                queues[client.server].idle.append(client)
            }
            guard ContinuousClock.now - answeredAt < Self.timeout + interval else {
                throw CommandProblem(message: "no reply for \(ClientSocket.timeoutInSeconds) seconds")
            }
        }
        result.duration = ContinuousClock.now - start
        return result
    }

    /// Sends what is due and has a free connection; returns how long nothing more can be sent unless a reply comes.
    private static func send(
        from queue: inout Queue, _ batches: [RequestBatch], start: ContinuousClock.Instant,
        every interval: Duration
    ) throws(CommandProblem) -> Duration {
        while let client = queue.idle.last, let position = queue.positions.first {
            let now = ContinuousClock.now
            let dueAt = interval == .zero ? now : start + interval * position
            guard dueAt <= now else { return dueAt - now }
            queue.idle.removeLast()
            queue.positions.removeFirst()
            client.batch = batches[position % batches.count]
            client.receivedByteCount = 0
            client.dueAt = dueAt
            try client.socket.send(client.batch.requests)
        }
        return timeout
    }

    /// Returns whether the batch is now answered.
    private mutating func receive(_ client: Client) throws(CommandProblem) -> Bool {
        let count = try client.socket.receive(into: &buffer)
        try client.batch.check(buffer[..<count], at: client.receivedByteCount)
        client.receivedByteCount += count
        return client.receivedByteCount == client.batch.replies.count
    }
}
