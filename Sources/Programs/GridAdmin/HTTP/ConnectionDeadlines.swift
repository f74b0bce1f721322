import GridCollections
import GridDeterminism
import GridRuntime

#if canImport(Glibc)
    private import Glibc
#else
    private import Darwin
#endif

/// Until when each connection has to have done its next step.
///
/// The time without any byte is no measure: a client that sends one byte each second would hold its connection for ever.
final class ConnectionDeadlines: Sendable {
    private struct State {
        var deadlines: [Int32: Instant] = [:]
        var cutCount: UInt64 = 0
    }

    private let state = Locked(State())

    /// Gives the connection with this descriptor time until `deadline`.
    func set(_ descriptor: Int32, to deadline: Instant) {
        state.withLock { $0.deadlines[descriptor] = deadline }
    }

    /// Forgets a connection; call it before its descriptor is closed.
    func remove(_ descriptor: Int32) {
        state.withLock { _ = $0.deadlines.removeValue(forKey: descriptor) }
    }

    /// How many connections were cut.
    var cutCount: UInt64 { state.withLock { $0.cutCount } }

    /// Cuts the connections whose time is over, again and again until the loop stops; call it on the loop's thread.
    func enforce(on loop: EventLoop, every interval: Duration) {
        let timer = LoopTimer(on: loop)
        timer.onFire = { [unowned timer] in
            self.enforce(at: loop.now)
            timer.arm(at: loop.now + interval)
        }
        timer.arm(at: loop.now + interval)
    }

    /// Cuts the connections whose time is over.
    private func enforce(at now: Instant) {
        state.withLock { state in
            // Within the lock, so that no descriptor is closed and given to another connection meanwhile.
            for (descriptor, deadline) in state.deadlines where deadline <= now {
                shutdown(descriptor, Int32(SHUT_RDWR))
                state.deadlines.removeValue(forKey: descriptor)
                state.cutCount += 1
            }
        }
    }
}
