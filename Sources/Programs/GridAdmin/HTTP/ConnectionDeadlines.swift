import GridCollections
import GridDeterminism
import GridRuntime

#if canImport(Glibc)
    private import Glibc
#else
    private import Darwin
#endif

/// The deadline of each connection's next step, such as sending a header or receiving a response.
///
/// An inactivity timeout would not be enough: a client that sends one byte each second would hold its connection forever.
///
/// At the connection limit libmicrohttpd stops accepting, and a probe would wait behind idle connections. So the connection that
/// has been idle longest is then closed early.
final class ConnectionDeadlines: Sendable {
    /// A connection that has been idle for less may have a request under way.
    private static let minimumIdleTime = Duration.seconds(1)

    private struct State {
        var deadlines: [Int32: Instant] = [:]
        /// Since when each connection that waits for a request has done so.
        var idleSince: [Int32: Instant] = [:]
        var cutCount: UInt64 = 0

        mutating func forget(_ descriptor: Int32) {
            deadlines[descriptor] = nil
            idleSince[descriptor] = nil
        }
    }

    private let maximumCount: Int
    private let state = Locked(State())

    init(maximumCount: Int) {
        self.maximumCount = maximumCount
    }

    /// Whether no further connection is accepted.
    var isFull: Bool { state.withLock { $0.deadlines.count >= maximumCount } }

    /// Sets the connection's deadline to `time` from now; `isIdle` means that the server is waiting for its next request.
    func grant(_ time: Duration, to descriptor: Int32, isIdle: Bool, at now: Instant) {
        state.withLock { state in
            state.deadlines[descriptor] = now + time
            state.idleSince[descriptor] = isIdle ? now : nil
        }
        makeRoom(at: now)
    }

    /// Forgets a connection; call it before its descriptor is closed.
    func remove(_ descriptor: Int32) {
        state.withLock { $0.forget(descriptor) }
    }

    /// How many connections were closed for missing their deadline.
    var cutCount: UInt64 { state.withLock { $0.cutCount } }

    /// Closes the overdue connections periodically until the loop stops; call it on the loop's thread.
    func enforce(on loop: EventLoop, every interval: Duration) {
        let timer = LoopTimer(on: loop)
        timer.onFire = { [unowned timer] in
            self.enforce(at: loop.now)
            self.makeRoom(at: loop.now)
            timer.arm(at: loop.now + interval)
        }
        timer.arm(at: loop.now + interval)
    }

    /// Closes the connections whose deadline has passed.
    private func enforce(at now: Instant) {
        state.withLock { state in
            // Within the lock, so that no descriptor is closed and given to another connection meanwhile.
            for (descriptor, deadline) in state.deadlines where deadline <= now {
                shutdown(descriptor, Int32(SHUT_RDWR))
                state.forget(descriptor)
                state.cutCount += 1
            }
        }
    }

    /// Closes the connection that has been idle longest, if the limit is reached.
    private func makeRoom(at now: Instant) {
        state.withLock { state in
            guard state.deadlines.count >= maximumCount,
                let oldest = state.idleSince.min(by: { $0.value < $1.value }),
                oldest.value + Self.minimumIdleTime <= now
            else { return }
            shutdown(oldest.key, Int32(SHUT_RDWR))
            state.forget(oldest.key)
        }
    }
}
