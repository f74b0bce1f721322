import GridDeterminism
import GridRuntime

/// Makes the requests of users wait, before their timeouts begin, while a data plane has enough under way.
///
/// Small requests are limited by their number and large ones by their bytes, so that neither kind waits behind the other. Those who
/// wait take turns: a client with a long pipeline queues again after each turn, behind those that have one request.
///
/// Confined to the thread of its loop.
final class RequestGate: @unchecked Sendable {
    // `@unchecked Sendable`: it travels in jobs of its own loop only.

    /// What a request that is under way takes of a window.
    struct Charge {
        fileprivate let cost: Int
        fileprivate let beganAt: Instant
    }

    /// One kind of request, and those who wait to begin one.
    final class Lane {
        fileprivate struct Turn {
            let take: () -> Void
        }

        @safe @exclusivity(unchecked) fileprivate var window: RequestWindow
        /// The ordinary turns and the urgent ones, which alternate.
        fileprivate var queues: [ArraySlice<Turn>] = [[], []]
        @safe @exclusivity(unchecked) fileprivate var waitingCount = 0
        @safe @exclusivity(unchecked) fileprivate var isInTurn = false
        private var latestQueue = 0

        fileprivate init(_ window: RequestWindow) { self.window = window }

        fileprivate func nextTurn() -> Turn? {
            if !queues[1 - latestQueue].isEmpty { latestQueue = 1 - latestQueue }
            guard let turn = queues[latestQueue].popFirst() else { return nil }
            waitingCount -= 1
            // A slice keeps what it has dropped.
            if queues[latestQueue].startIndex > queues[latestQueue].count {
                queues[latestQueue] = Array(queues[latestQueue])[...]
            }
            return turn
        }
    }

    /// A request with more bytes is large.
    private static let smallByteCount = 4 << 10
    /// How many turns are taken before the loop looks after others.
    private static let maximumTurnCount = 1_024

    private let loop: EventLoop
    private let small: Lane
    private let large: Lane
    /// The average length of the latest values that were read.
    @safe @exclusivity(unchecked) private var readByteCount = 0
    private var isServingDue = false
    private var timer: LoopTimer?

    /// `timeout` is the shortest of a request, and `byteLimit` what large requests may have under way.
    init(on loop: EventLoop, timeout: Duration, byteLimit: Int) {
        self.loop = loop
        small = Lane(RequestWindow(limit: 128, within: 32...4_096, timeout: timeout))
        large = Lane(RequestWindow(limit: byteLimit, within: byteLimit / 8...byteLimit, timeout: timeout))
    }

    /// Where a request with so many bytes has to wait; `nil` when it may begin.
    @inline(__always)
    func obstacle(isUpdate: Bool, byteCount: Int) -> Lane? {
        let lane = cost(isUpdate: isUpdate, byteCount: byteCount) == 1 ? small : large
        return (lane.waitingCount == 0 || lane.isInTurn) && lane.window.hasRoom(at: loop.now) ? nil : lane
    }

    /// Counts a request that begins.
    @inline(__always)
    func charge(isUpdate: Bool, byteCount: Int) -> Charge {
        let cost = cost(isUpdate: isUpdate, byteCount: byteCount)
        (cost == 1 ? small : large).window.begin(cost: cost)
        return Charge(cost: cost, beganAt: loop.now)
    }

    /// The request has been answered; with `valueByteCount` if it was a read.
    @inline(__always)
    func release(_ charge: Charge, valueByteCount: Int?, hasTimedOut: Bool) {
        if let valueByteCount { readByteCount += (valueByteCount - readByteCount) / 16 }
        let lane = charge.cost == 1 ? small : large
        lane.window.end(cost: charge.cost, beganAt: charge.beganAt, hasTimedOut: hasTimedOut, at: loop.now)
        if lane.waitingCount > 0 { serveSoon() }
    }

    /// Calls `take` when the lane has room and it is the caller's turn.
    func wait(in lane: Lane, isUrgent: Bool = false, _ take: @escaping () -> Void) {
        lane.queues[isUrgent ? 1 : 0].append(Lane.Turn(take: take))
        lane.waitingCount += 1
        if lane.waitingCount == 1 { serveSoon() }
    }

    /// Gives everybody a last turn, in which requests have to fail.
    func close() {
        for lane in [small, large] {
            for _ in 0..<lane.waitingCount { lane.nextTurn()?.take() }
        }
        timer?.onFire = nil
        timer.take()?.close()
    }

    @inline(__always)
    private func cost(isUpdate: Bool, byteCount: Int) -> Int {
        let expected = isUpdate ? byteCount : byteCount + readByteCount
        return expected > Self.smallByteCount ? expected : 1
    }

    private func serveSoon() {
        guard !isServingDue else { return }
        isServingDue = true
        loop.runAtIterationEnd { [self] in serve() }
    }

    private func serve() {
        var wakeAt = Instant.distantFuture
        for lane in [small, large] {
            var turnCount = 0
            lane.isInTurn = true
            while lane.waitingCount > 0, turnCount < Self.maximumTurnCount, lane.window.hasRoom(at: loop.now)
            {
                lane.nextTurn()?.take()
                turnCount += 1
            }
            lane.isInTurn = false
        }
        isServingDue = false
        for lane in [small, large] where lane.waitingCount > 0 {
            wakeAt = min(wakeAt, lane.window.hasRoom(at: loop.now) ? loop.now : lane.window.reviewAt)
        }
        guard wakeAt != .distantFuture else { return timer?.disarm() ?? () }
        let timer = timer ?? LoopTimer(on: loop)
        timer.onFire = { [self] in serveSoon() }
        timer.arm(at: wakeAt)
        self.timer = timer
    }
}

/// Marks the tasks whose requests keep a lease, and so must not wait behind a backlog.
package struct RequestUrgency {
    @TaskLocal package static var isUrgent = false
}
