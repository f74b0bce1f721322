private import GridCollections
import GridMonitoring
private import Synchronization

/// What the clients of one loop have sent and were sent.
///
/// The thread of the loop counts; any thread may read. Loops that shared these counters would take the cache line from each
/// other with every request.
final class LoopTraffic: Sendable {
    private let commands = Atomic<UInt64>(0)
    private let received = Atomic<UInt64>(0)
    private let sent = Atomic<UInt64>(0)
    /// Padding that prevents false sharing with the counters of the next loop.
    private let padding = InlineArray<13, UInt64>(repeating: 0)

    func count(commands count: UInt64) { commands.increase(by: count) }

    func count(received byteCount: Int) { received.increase(by: UInt64(byteCount)) }

    func count(sent byteCount: Int) { sent.increase(by: UInt64(byteCount)) }

    func add(to statistics: inout ServerStatistics) {
        statistics.commandCount += commands.load(ordering: .relaxed)
        statistics.receivedByteCount += received.load(ordering: .relaxed)
        statistics.sentByteCount += sent.load(ordering: .relaxed)
    }
}
