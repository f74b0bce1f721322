import GridCommandLine

/// Many clients of one server or cluster, all served by the calling thread.
///
/// Each has one connection. It sends a batch of requests for its server at once, and the next one when all are answered.
struct ClientLoad {
    private static let fillDepth = 100
    /// How many keys the batches of a fill hold at a time.
    private static let fillChunkKeyCount = 100_000

    private let routing: Routing
    private let form: RequestForm
    private var workload: ClientWorkload
    private var connections: ClientConnections

    /// Spreads the clients evenly over the servers, with at least one for each.
    init(
        clientCount: Int, routing: Routing, form: RequestForm, _ workload: ClientWorkload
    ) throws(CommandProblem) {
        self.routing = routing
        self.form = form
        self.workload = workload
        connections = try ClientConnections(count: max(clientCount, routing.ports.count), to: routing.ports)
    }

    init(clientCount: Int, of server: ServerUnderTest, _ workload: ClientWorkload, valueByteCount: Int)
        throws(CommandProblem)
    {
        let form = RequestForm(server.kind.dialect, valueByteCount: valueByteCount)
        try self.init(clientCount: clientCount, routing: Routing(port: server.port), form: form, workload)
    }

    /// Writes every key once, so that all reads find something.
    ///
    /// It takes one connection to each server, so that their buffers add little to the memory of the entries.
    func fill(with operation: ClientOperation = .set) throws(CommandProblem) {
        var connections = try ClientConnections(count: routing.ports.count, to: routing.ports)
        for first in stride(from: 0, to: workload.keyCount, by: Self.fillChunkKeyCount) {
            var builder = BatchBuilder(depth: Self.fillDepth, routing: routing, form: form)
            for key in first..<min(first + Self.fillChunkKeyCount, workload.keyCount) {
                builder.add(key, for: operation)
            }
            let batches = builder.full + builder.partial
            _ = try connections.exchange(batches, count: batches.count)
        }
    }

    /// Has the clients send `batchCount` batches together, each of `depth` requests.
    ///
    /// A batch is due `interval` after the one before, and waits for a free client. Without an interval all send as fast as they can.
    mutating func run(
        _ kind: ClientWorkload.Kind, depth: Int, batchCount: Int, every interval: Duration = .zero
    ) throws(CommandProblem) -> ClientConnections.Result {
        let batches = prepare(kind, depth: depth, batchCount: batchCount)
        return try run(batches, count: batchCount, every: interval)
    }

    /// Makes the batches for a run: at most `batchCount`, and enough of them to name about every key.
    mutating func prepare(_ kind: ClientWorkload.Kind, depth: Int, batchCount: Int) -> [RequestBatch] {
        var builder = BatchBuilder(depth: depth, routing: routing, form: form)
        while builder.full.count < min(batchCount, 1_000 + workload.keyCount / depth) {
            let (key, operation) = workload.next(of: kind)
            builder.add(key, for: operation)
        }
        return builder.full
    }

    /// Runs prepared batches, in a cycle if they are fewer than `count`.
    mutating func run(
        _ batches: [RequestBatch], count: Int, every interval: Duration = .zero
    ) throws(CommandProblem) -> ClientConnections.Result {
        try connections.exchange(batches, count: count, every: interval)
    }
}
