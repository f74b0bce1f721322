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
/// At the connection limit the server stops accepting, and a probe would wait behind idle connections. So the connection that
/// has been idle longest is then closed early. That frees each place only once a second, too slowly for a client that keeps
/// connecting without sending requests, so such a client is refused.
final class ConnectionDeadlines: Sendable {
    /// A connection that has been idle for less may have a request under way.
    private static let minimumIdleTime = Duration.seconds(1)

    /// How much later a connection counts as idle if it is in the middle of an upload, which closing it would abort.
    private static let uploadGrace = Duration.seconds(4)

    private struct State {
        var deadlines: [Int32: Instant] = [:]
        /// Since when each connection that waits for a request, for more of its body or for a slow response, has done so.
        var idleSince: [Int32: Instant] = [:]
        var hosts: [Int32: String] = [:]
        /// The connections that have not sent a request yet.
        var unused: Set<Int32> = []
        var cutCount: UInt64 = 0

        mutating func forget(_ descriptor: Int32) {
            deadlines[descriptor] = nil
            idleSince[descriptor] = nil
            hosts[descriptor] = nil
            unused.remove(descriptor)
        }

        mutating func cut(_ descriptor: Int32) {
            shutdown(descriptor, Int32(SHUT_RDWR))
            forget(descriptor)
            cutCount += 1
        }
    }

    private let limits: HTTPLimits
    private let state = Locked(State())

    init(_ limits: HTTPLimits) {
        self.limits = limits
    }

    /// Whether no further connection is accepted.
    var isFull: Bool { state.withLock { $0.deadlines.count >= limits.maximumConnectionCount } }

    /// Gives a new connection the time for its first header; closes it if its host has too many unused ones.
    func admit(_ descriptor: Int32, from host: String, at now: Instant) {
        let isAdmitted = state.withLock { state in
            let unusedCount = state.idleSince.count { other, since in
                since + Self.minimumIdleTime <= now && state.unused.contains(other)
                    && state.hosts[other] == host
            }
            guard unusedCount < limits.maximumUnusedCountPerAddress else { return false }
            state.hosts[descriptor] = host
            state.unused.insert(descriptor)
            return true
        }
        if isAdmitted {
            grant(limits.headerTimeout, to: descriptor, isIdle: true, at: now)
        } else {
            shutdown(descriptor, Int32(SHUT_RDWR))
        }
    }

    /// Sets the connection's deadline to `time` from now; `isIdle` means that the server is waiting for its next request.
    func grant(_ time: Duration, to descriptor: Int32, isIdle: Bool, at now: Instant) {
        state.withLock { state in
            state.deadlines[descriptor] = now + time
            state.idleSince[descriptor] = isIdle ? now : nil
            if !isIdle { state.unused.remove(descriptor) }
        }
        makeRoom(at: now)
    }

    /// Notes that a request is complete, so that the server is the cause of any delay.
    ///
    /// After the time of a transfer the connection counts as idle, or clients that retry a slow request would take all places.
    func awaitResponse(on descriptor: Int32, at now: Instant) {
        state.withLock { state in
            guard state.deadlines[descriptor] != nil else { return }
            state.deadlines[descriptor] = now + limits.responseTimeout
            state.idleSince[descriptor] = now + limits.transferTimeout
        }
    }

    /// Notes that an upload has begun or made progress; while it `isSuspended`, the server is the cause of any delay.
    func noteUpload(on descriptor: Int32, isSuspended: Bool = false, at now: Instant) {
        state.withLock { state in
            guard state.deadlines[descriptor] != nil else { return }
            state.idleSince[descriptor] = isSuspended ? nil : now + Self.uploadGrace
        }
    }

    /// Forgets a connection; call it before its descriptor is closed.
    func remove(_ descriptor: Int32) {
        state.withLock { $0.forget(descriptor) }
    }

    /// Closes a connection before its deadline; returns its client's host, or `nil` if it is closed already.
    func cut(_ descriptor: Int32) -> String? {
        state.withLock { state in
            guard let host = state.hosts[descriptor] else { return nil }
            state.cut(descriptor)
            return host
        }
    }

    /// How many connections were closed for missing their deadline, or for holding too much.
    var cutCount: UInt64 { state.withLock { $0.cutCount } }

    /// Closes the overdue connections periodically until the loop stops; call it on the loop's thread.
    func enforce(on loop: EventLoop, every interval: Duration) {
        let timer = LoopTimer(on: loop)
        var due = loop.now + interval
        timer.onFire = { [unowned timer] in
            if loop.now > due + interval { self.postpone(by: loop.now.elapsed(since: due)) }
            self.enforce(at: loop.now)
            self.makeRoom(at: loop.now)
            due = loop.now + interval
            timer.arm(at: due)
        }
        timer.arm(at: due)
    }

    /// Takes a stall of the process off every deadline, because a request may have arrived meanwhile.
    private func postpone(by stall: Duration) {
        state.withLock { $0.deadlines = $0.deadlines.mapValues { $0 + stall } }
    }

    /// Closes the connections whose deadline has passed.
    private func enforce(at now: Instant) {
        state.withLock { state in
            // Within the lock, so that no descriptor is closed and given to another connection meanwhile.
            for (descriptor, deadline) in state.deadlines where deadline <= now { state.cut(descriptor) }
        }
    }

    /// Closes the connection that has been idle longest, if the limit is reached.
    private func makeRoom(at now: Instant) {
        state.withLock { state in
            guard state.deadlines.count >= limits.maximumConnectionCount,
                let oldest = state.idleSince.min(by: { $0.value < $1.value }),
                oldest.value + Self.minimumIdleTime <= now
            else { return }
            shutdown(oldest.key, Int32(SHUT_RDWR))
            state.forget(oldest.key)
        }
    }
}
