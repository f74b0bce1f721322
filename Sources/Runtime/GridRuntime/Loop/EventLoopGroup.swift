private import CGridSystem
private import Synchronization

/// A fixed number of loops that share the connections of a process.
package final class EventLoopGroup: Sendable {
    /// The loops, in the order of their numbers.
    package let loops: [EventLoop]
    private let turn = Atomic<UInt>(0)

    /// The most I/O loops that a node has.
    package static let maximumCount = 64

    /// How many threads this process can keep busy, given its CPU affinity and quota; at most ``maximumCount``.
    package static var coreCount: Int {
        ContainerLimits.ofProcess.threadCount(onCores: Int(cgrid_thread_core_count()))
    }

    /// Makes `count` loops, named `name-0`, `name-1` and so on.
    ///
    /// - Precondition: `count` is positive.
    package init(count: Int = coreCount, name: String) {
        precondition(count > 0, "a group of \(count) loops cannot work")
        loops = (0..<count).map { EventLoop(name: "\(name)-\($0)") }
    }

    package var count: Int { loops.count }

    package subscript(index: Int) -> EventLoop { loops[index] }

    /// The next loop in round-robin order; from any thread.
    package func next() -> EventLoop {
        let (turn, _) = turn.wrappingAdd(1, ordering: .relaxed)
        return loops[Int(turn % UInt(loops.count))]
    }

    /// Starts all loops, or none.
    ///
    /// - Throws: ``SocketError`` when descriptors or threads are used up; the group cannot be started again then.
    package func start() throws(SocketError) {
        do throws(SocketError) {
            for loop in loops { try loop.start() }
        } catch {
            stop()
            throw error
        }
    }

    /// Stops all loops, one after the other; see ``EventLoop/stop()``.
    package func stop() {
        for loop in loops { loop.stop() }
    }
}
