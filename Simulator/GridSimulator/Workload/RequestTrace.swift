import GridConfiguration
import GridDocument
import GridTraces

/// Requests that were recorded somewhere, to be issued again.
package struct RequestTrace: Hashable, Sendable {
    package struct Request: Hashable, Sendable {
        package var at: Duration
        package var client: Int
        /// `conditional` is not recorded.
        package var kind: OperationRecord.Kind
        package var key: Int
        package var byteCount: Int?
        package var timeToLive: Duration?
    }

    /// The file, as the scenario names it.
    package var path: String
    /// Sorted by time.
    package var requests: [Request] = []
    /// What was left out or changed, a sentence each.
    package var notes: [String] = []

    package init(path: String) {
        self.path = path
    }
}

/// Fits the requests of a trace to the clients, keys and duration of a scenario.
private struct TraceFitting {
    private static let maximumRequestCount = 1_000_000
    /// How long after the last node's start a trace begins that has its own clock.
    private static let startingTime = Duration.seconds(5)

    private let workload: Workload
    private let end: Duration
    private let start: Duration
    private var kept: [(request: TraceRequest, position: Int)] = []
    private var firstNanoseconds: Int64?
    private var (count, latest) = (0, Duration.zero)
    /// Of all keys, while each is a number.
    private var greatestNumber: Int? = 0

    init(for scenario: Scenario) {
        workload = scenario.workload
        end = workload.end ?? scenario.duration
        start = max(workload.beginning, scenario.startInterval * (scenario.nodeCount - 1) + Self.startingTime)
    }

    mutating func add(_ request: TraceRequest) {
        var request = request
        let nanoseconds =
            request.nanoseconds ?? Int64(count) * 1_000_000_000 / Int64(workload.operationsPerSecond)
        firstNanoseconds = firstNanoseconds ?? nanoseconds
        greatestNumber = greatestNumber.flatMap { greatest in
            Self.number(request.key).map { max(greatest, $0) }
        }
        (request.nanoseconds, request.value, request.key) = (nanoseconds, nil, ArraySlice(Array(request.key)))
        if kept.count < Self.maximumRequestCount { kept.append((request, count)) }
        (count, latest) = (count + 1, .nanoseconds(nanoseconds))
    }

    private static func number(_ key: ArraySlice<UInt8>) -> Int? {
        try? ScalarKind.integer(in: 0...maximumRequestCount - 1).parse(String(decoding: key, as: UTF8.self))
            .get()
    }

    /// Returns how many keys the workload needs.
    func fill(_ trace: inout RequestTrace, format: TraceFormat?) -> Int {
        let times = kept.lazy.map { Duration.nanoseconds($0.request.nanoseconds ?? 0) }.prefix { $0 < end }
        let isAllAtStart = !times.isEmpty && times.allSatisfy { $0 < start } && start * 2 < end
        let offset = format == .gridsim && !isAllAtStart ? .zero : start - .nanoseconds(firstNanoseconds ?? 0)
        if format == .gridsim, isAllAtStart {
            trace.notes.append(
                "The trace would end while the cluster starts, so it begins at \(ScalarSpelling.duration(start))."
            )
        }
        // The choice must not change with the number of keys that results, or a recording would not replay.
        let greatest = greatestNumber.flatMap { $0 < max(workload.keyCount, 2 * count) ? $0 : nil }
        let hasClients = format == .gridsim || kept.contains { $0.request.client != 0 }
        var (numbers, issuedCount, changedCount) = ([ArraySlice<UInt8>: Int](), 0, 0)
        for (request, position) in kept {
            let time = Duration.nanoseconds(request.nanoseconds ?? 0) + offset
            guard time < end else { break }
            issuedCount += 1
            let (operation, byteCount) = (
                request.operation,
                request.valueByteCount.map { min(max($0, 1), Workload.valueByteCounts.upperBound) }
            )
            if ![.read, .write, .delete].contains(operation) || byteCount ?? 0 < request.valueByteCount ?? 0 {
                changedCount += 1
            }
            guard operation != .expire else { continue }
            let key =
                greatest.flatMap { _ in Self.number(request.key) } ?? numbers[request.key] ?? numbers.count
            numbers[request.key] = key
            let client =
                (hasClients ? request.client : UInt64(position)) % UInt64(max(1, workload.clientCount))
            trace.requests.append(
                RequestTrace.Request(
                    at: time, client: Int(client),
                    kind: operation == .read ? .read : operation == .delete ? .delete : .write, key: key,
                    byteCount: byteCount, timeToLive: request.timeToLive))
        }
        if issuedCount < count {
            let needed = ScalarSpelling.duration(.seconds((latest + offset).components.seconds + 1))
            let reason =
                issuedCount == kept.count
                ? "a scenario takes no more"
                : "the clients stop at \(ScalarSpelling.duration(end)), and the trace needs \(needed)"
            trace.notes.append("The trace is cut after \(issuedCount) of \(count) requests: \(reason).")
        }
        if changedCount > 0 {
            trace.notes.append(
                "Requests that are simplified: \(changedCount). Conditional and partial changes become writes, changes of a TTL are left out, and values have at most 1MiB."
            )
        }
        return max(workload.keyCount, greatest.map { $0 + 1 } ?? numbers.count)
    }
}

extension Scenario {
    /// Reads the trace that the workload names.
    mutating func readTrace(
        _ root: DocumentMapReader, _ readFile: (String) -> Result<[UInt8], FileProblem>
    ) {
        guard var trace = workload.trace else { return }
        var (decoder, fitting) = (TraceDecoder(fileName: trace.path), TraceFitting(for: self))
        switch readFile(trace.path) {
        case .success(let bytes):
            do throws(DocumentProblem) {
                try decoder.read(bytes, isLast: true) { fitting.add($0) }
            } catch {
                return root.report([error])
            }
            workload.keyCount = fitting.fill(&trace, format: decoder.format)
            trace.notes += decoder.notes
            workload.trace = trace
        case .failure(let problem):
            root.report("workload", "the trace \(trace.path.quotedForMessage) \(problem)")
        }
    }
}
