private import GridCollections
package import GridDeterminism
package import GridReplication

/// Makes the requests of users wait, before their timeouts begin, while a data plane has enough under way.
///
/// Small requests are limited by their number and large ones by their bytes, so that neither kind waits behind the other. Waiting
/// clients take turns: one with a long pipeline queues again after each turn, and urgent requests overtake it.
///
/// The driver of a plane owns its gate, and uses it on the plane's thread only.
package final class RequestGate {
    /// The share of a ``RequestWindow`` that one request in flight occupies.
    package struct Charge: Sendable {
        fileprivate let cost: Int
        fileprivate let beganAt: Instant
    }

    /// The window for small or for large requests, and the clients that wait for room in it.
    package final class Lane {
        fileprivate struct Turn {
            let take: () -> Void
        }

        @safe @exclusivity(unchecked) fileprivate var window: RequestWindow
        /// The ordinary turns, and the urgent ones.
        fileprivate var queues: [Queue<Turn>] = [Queue(), Queue()]
        @safe @exclusivity(unchecked) fileprivate var waitingCount = 0
        @safe @exclusivity(unchecked) fileprivate var isInTurn = false
        /// How many urgent turns have come in a row.
        private var urgentCount = 0

        fileprivate init(_ window: RequestWindow) { self.window = window }

        fileprivate func nextTurn() -> Turn? {
            let isUrgent =
                !queues[1].isEmpty && (queues[0].isEmpty || urgentCount < RequestGate.urgentTurnCount)
            let index = isUrgent ? 1 : 0
            urgentCount = isUrgent ? urgentCount + 1 : 0
            guard let turn = queues[index].popFirst() else { return nil }
            waitingCount -= 1
            return turn
        }
    }

    /// How many urgent turns, of one request each, come before an ordinary one, which may be a whole pipeline.
    private static let urgentTurnCount = 64
    /// How long `serve` gives turns in one lane before the thread returns to its other work.
    private static let servingTime = Duration.milliseconds(8)

    /// Asks the driver to call ``serve(at:clock:)`` soon, but not from within this closure.
    package var onDue: (() -> Void)?

    private let small: Lane
    private let large: Lane
    private var isServingDue = false

    /// Makes a gate that allows large requests up to `byteLimit` bytes in flight.
    package init(for configuration: DataPlaneConfiguration, byteLimit: Int) {
        let timeout = min(configuration.readTimeout, configuration.writeTimeout)
        small = Lane(RequestWindow(limit: 32, within: 4...4_096, timeout: timeout))
        large = Lane(RequestWindow(limit: 64 << 10, within: (8 << 10)...byteLimit, timeout: timeout))
    }

    /// How many bytes of large requests each of `planeCount` planes may have in flight.
    ///
    /// The share is small because a request is copied several times on its way, and no copy counts against the memory limit.
    package static func byteLimit(memoryLimitInBytes: Int, planeCount: Int) -> Int {
        max(memoryLimitInBytes / 64 / planeCount, 1 << 20)
    }

    package func lane(byteCount: Int) -> Lane { byteCount > RequestSize.smallByteCount ? large : small }

    /// The lane in which a request of `byteCount` bytes has to wait; `nil` when it may begin.
    package func obstacle(byteCount: Int, at now: Instant) -> Lane? {
        let lane = lane(byteCount: byteCount)
        return (lane.waitingCount == 0 || lane.isInTurn) && lane.window.hasRoom(at: now) ? nil : lane
    }

    /// Counts a request that begins.
    package func charge(byteCount: Int, at now: Instant) -> Charge {
        let cost = byteCount > RequestSize.smallByteCount ? byteCount : 1
        (cost == 1 ? small : large).window.begin(cost: cost)
        return Charge(cost: cost, beganAt: now)
    }

    /// Stops counting a request that has been answered.
    package func release(_ charge: Charge, with answer: borrowing CacheAnswer, at now: Instant) {
        let outcome: RequestWindow.Outcome =
            switch answer {
            case .failed(.timedOut): .timedOut
            case .failed(.postponed): .postponed
            default: .answered
            }
        let lane = charge.cost == 1 ? small : large
        lane.window.end(cost: charge.cost, beganAt: charge.beganAt, outcome, at: now)
        if lane.waitingCount > 0 { serveSoon() }
    }

    /// Calls `take` when the lane has room and it is the caller's turn.
    package func wait(in lane: Lane, isUrgent: Bool = false, _ take: @escaping () -> Void) {
        lane.queues[isUrgent ? 1 : 0].append(Lane.Turn(take: take))
        lane.waitingCount += 1
        if lane.waitingCount == 1 { serveSoon() }
    }

    /// Gives turns while there is room and time; returns when it has to be called again if nothing is released before.
    ///
    /// `clock` returns the current time, which advances while the turns run.
    package func serve(at now: Instant, clock: () -> Instant) -> Instant? {
        for lane in [small, large] where lane.waitingCount > 0 {
            let end = clock() + Self.servingTime
            lane.isInTurn = true
            while lane.waitingCount > 0, lane.window.hasRoom(at: now) {
                lane.nextTurn()?.take()
                if clock() >= end { break }
            }
            lane.isInTurn = false
        }
        isServingDue = false
        return [small, large].filter { $0.waitingCount > 0 }
            .map { $0.window.hasRoom(at: now) ? now : $0.window.reviewAt }.min()
    }

    /// Gives every waiting client a last turn, in which its requests must fail.
    package func close() {
        onDue = nil
        for lane in [small, large] {
            for _ in 0..<lane.waitingCount { lane.nextTurn()?.take() }
        }
    }

    private func serveSoon() {
        if !exchange(&isServingDue, with: true) { onDue?() }
    }
}
