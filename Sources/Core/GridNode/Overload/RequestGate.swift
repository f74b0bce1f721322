private import GridCollections
package import GridDeterminism
import GridIdentity
import GridPlacement
package import GridReplication
import GridStore

/// Makes the requests of users wait, before their timeouts begin, while a data plane has enough under way to their destination.
///
/// Each ``RequestDestination`` has lanes of its own, so a slow member holds up only the requests that need it. Small requests are
/// limited by their number and large ones by their bytes, so that neither kind waits behind the other.
///
/// The driver of a plane owns its gate, and uses it on the plane's thread only.
package final class RequestGate {
    /// The share of a lane that one request in flight occupies.
    package struct Charge {
        fileprivate let lane: RequestLane
        fileprivate let cost: Int
        fileprivate let beganAt: Instant
    }

    /// What the lanes for small requests have in common, or those for large ones.
    private final class Pool {
        let emptyWindow: RequestWindow
        @safe @exclusivity(unchecked) var limit: SharedLimit
        /// The lanes in which clients wait, in the order of their next turns.
        @safe @exclusivity(unchecked) var waiting: [RequestLane] = []
        /// Whether a client has its turn, in which it may use any lane that has room.
        @safe @exclusivity(unchecked) var isInTurn = false
        /// Whether the limit was exhausted, so that the room which has appeared since belongs to the waiting lanes.
        @safe @exclusivity(unchecked) var isReserved = false

        init(startingAt first: Int, within bounds: ClosedRange<Int>, timeout: Duration) {
            emptyWindow = RequestWindow(limit: first, within: bounds, timeout: timeout)
            limit = SharedLimit(bounds.upperBound)
        }

        @inline(__always)
        func hasRoom(in lane: RequestLane, at now: Instant) -> Bool {
            lane.window.hasRoom(at: now) && limit.hasRoom(forPeerHolding: lane.heldCost)
        }
    }

    /// How long `serve` gives turns in one pool before the thread returns to its other work.
    private static let servingTime = Duration.milliseconds(8)
    /// Small and large requests, each with and without further owners.
    private static let lanesPerMember = 4

    /// How many bytes the library's calls that wait in one lane may have, in all planes together.
    private static let backlogByteLimit = 128 << 20

    /// Asks the driver to call ``serve(at:clock:)`` soon, but not from within this closure.
    package var onDue: (() -> Void)?

    private let small: Pool
    private let large: Pool
    private let readsFromPrimary: Bool
    private let makeBacklog: () -> CallBacklog
    @safe @exclusivity(unchecked) private var ownership = Ownership.none
    /// The lanes without a member, and then those of each member of ``ownership``; each is made on first use.
    @safe @exclusivity(unchecked) private var lanes = [RequestLane?](repeating: nil, count: lanesPerMember)
    private var isServingDue = false

    /// Makes a gate that allows large requests up to `byteLimit` bytes in flight to one member, and twice that in all.
    package init(
        for configuration: DataPlaneConfiguration, byteLimit: Int, readsFromPrimary: Bool = false,
        planeCount: Int = 1
    ) {
        makeBacklog = { [timeout = configuration.writeTimeout] in
            CallBacklog(byteLimit: Self.backlogByteLimit / planeCount, writeTimeout: timeout)
        }
        let timeout = min(configuration.readTimeout, configuration.writeTimeout)
        small = Pool(startingAt: 32, within: 4...4_096, timeout: timeout)
        large = Pool(startingAt: 64 << 10, within: (8 << 10)...byteLimit, timeout: timeout)
        self.readsFromPrimary = readsFromPrimary
    }

    /// How many bytes of large requests each of `planeCount` planes may have in flight to one member.
    ///
    /// The share is small because a request is copied several times on its way, and no copy counts against the memory limit.
    package static func byteLimit(memoryLimitInBytes: Int, planeCount: Int) -> Int {
        max(memoryLimitInBytes / 64 / planeCount, 1 << 20)
    }

    /// Keeps the lanes of the members that stay; the clients in the other lanes still get their turns.
    package func follow(_ ownership: Ownership) {
        guard ownership !== self.ownership else { return }
        var kept = Array(lanes.prefix(Self.lanesPerMember))
        for former in ownership.table.indexes(in: self.ownership.table) {
            kept += (0..<Self.lanesPerMember).map { kind in former.flatMap { lanes[firstLane(of: $0) + kind] }
            }
        }
        (self.ownership, lanes) = (ownership, kept)
    }

    // MARK: Requests

    /// The lane of a request that moves `byteCount` bytes.
    package func lane(for request: KeyRequest, byteCount: Int) -> RequestLane {
        let destination = RequestDestination(
            of: request.action, in: request.fingerprint.slot, under: ownership,
            readsFromPrimary: readsFromPrimary)
        return lane(to: destination, byteCount: byteCount)
    }

    package func lane(for request: CacheRequest, byteCount: Int) -> RequestLane {
        let destination = RequestDestination(
            of: request, under: ownership, readsFromPrimary: readsFromPrimary)
        return lane(to: destination, byteCount: byteCount)
    }

    /// Whether a request may begin without waiting in its lane.
    package func isOpen(_ lane: RequestLane, at now: Instant) -> Bool {
        let pool = pool(of: lane)
        return (pool.isInTurn || lane.waitingCount == 0 && !pool.isReserved)
            && pool.hasRoom(in: lane, at: now)
    }

    /// Counts a request that begins.
    package func charge(_ lane: RequestLane, byteCount: Int, at now: Instant) -> Charge {
        let cost = lane.isLarge ? byteCount : 1
        lane.window.begin(cost: cost)
        pool(of: lane).limit.add(cost, to: &lane.heldCost)
        return Charge(lane: lane, cost: cost, beganAt: now)
    }

    /// Stops counting a request that has been answered.
    package func release(_ charge: Charge, with answer: borrowing CacheAnswer, at now: Instant) {
        let outcome: RequestWindow.Outcome =
            switch answer {
            case .failed(.timedOut): .timedOut
            case .failed(.postponed): .postponed
            default: .answered
            }
        let (lane, pool) = (charge.lane, pool(of: charge.lane))
        if !pool.waiting.isEmpty {
            if pool.limit.isExhausted { pool.isReserved = true }
            serveSoon()
        }
        if outcome == .answered { lane.answeredAt = now }
        lane.window.end(cost: charge.cost, beganAt: charge.beganAt, outcome, at: now)
        pool.limit.add(-charge.cost, to: &lane.heldCost)
    }

    // MARK: Turns

    /// Calls `take` when the lane has room and it is the caller's turn.
    package func wait(in lane: RequestLane, isUrgent: Bool = false, _ take: @escaping () -> Void) {
        lane.append(isUrgent: isUrgent, take)
        guard lane.waitingCount == 1 else { return }
        pool(of: lane).waiting.append(lane)
        serveSoon()
    }

    /// Queues a call of the library: `resume` gets `nil` on its turn, or a failure when the ``CallBacklog`` has no place for it.
    package func wait(
        in lane: RequestLane, isUrgent: Bool = false, holding ticket: RequestTicket, byteCount: Int,
        at now: Instant, _ resume: @escaping (OperationFailure?) -> Void
    ) {
        let backlog = lane.backlog ?? makeBacklog()
        lane.backlog = backlog
        guard let take = backlog.add(ticket, byteCount: byteCount, at: now, resume) else { return }
        wait(in: lane, isUrgent: isUrgent, take)
    }

    /// Gives turns while there is room and time; returns when it has to be called again if nothing is released before.
    ///
    /// `clock` returns the current time, which advances while the turns run.
    package func serve(at now: Instant, clock: () -> Instant) -> Instant? {
        serve(small, at: now, clock: clock)
        serve(large, at: now, clock: clock)
        isServingDue = false
        return (small.waiting + large.waiting).lazy.map { [self] in
            pool(of: $0).hasRoom(in: $0, at: now) ? now : $0.window.reviewAt
        }.min()
    }

    /// Gives every waiting client a last turn, in which its requests must fail.
    package func close() {
        onDue = nil
        for lane in exchange(&small.waiting, with: []) + exchange(&large.waiting, with: []) {
            for _ in 0..<lane.waitingCount { lane.nextTurn()?() }
        }
    }

    /// Serves the lanes that have room in rotation; a lane goes to the end after each ordinary turn.
    private func serve(_ pool: Pool, at now: Instant, clock: () -> Instant) {
        guard !pool.waiting.isEmpty else { return }
        for lane in pool.waiting { lane.backlog?.sweep(answeredAt: lane.answeredAt, at: now) }
        let end = clock() + Self.servingTime
        pool.isInTurn = true
        while let index = pool.waiting.firstIndex(where: { pool.hasRoom(in: $0, at: now) }) {
            let lane = pool.waiting[index]
            let (isUrgent, take) = (lane.isUrgent, lane.nextTurn())
            if !isUrgent || !lane.isUrgent {
                pool.waiting.remove(at: index)
                if lane.waitingCount > 0 { pool.waiting.append(lane) }
            }
            take?()
            if clock() >= end { break }
        }
        (pool.isInTurn, pool.isReserved) = (false, false)
    }

    private func serveSoon() {
        if !exchange(&isServingDue, with: true) { onDue?() }
    }

    // MARK: Lanes

    @inline(__always)
    private func pool(of lane: RequestLane) -> Pool { lane.isLarge ? large : small }

    private func firstLane(of member: UInt16?) -> Int {
        member.map { (Int($0) + 1) * Self.lanesPerMember } ?? 0
    }

    @inline(__always)
    private func lane(to destination: RequestDestination, byteCount: Int) -> RequestLane {
        let isLarge = byteCount > RequestSize.smallByteCount
        let index = firstLane(of: destination.member) + (destination.needsOwners ? 2 : 0) + (isLarge ? 1 : 0)
        if let lane = lanes[index] { return lane }
        let lane = RequestLane((isLarge ? large : small).emptyWindow, isLarge: isLarge)
        lanes[index] = lane
        return lane
    }
}
