private import GridCollections
package import GridDeterminism
import GridIdentity
import GridPlacement
package import GridReplication

/// Makes transactions over several primaries wait, before they take their first lock, while a data plane has enough of them under way.
///
/// Their requests pass the ``RequestGate``, because others may be waiting for their locks. Without this gate a burst would queue commits
/// behind the attempts of newcomers, until the locks had run out.
///
/// Each primary has a ``RequestWindow``, in which a transaction counts until it has ended. The window follows the transaction's slowest
/// request to that primary, waits for locks included, so the queue for a hot key stays short too.
///
/// A transaction waits only for the narrowest of its full windows, because one that needed room in all at once could starve, and one
/// that kept room while it waited for a slow member would hold up the others. A window can thus be exceeded by the limits of the others.
///
/// The driver of a plane owns its gate, and uses it on the plane's thread only.
package final class TransactionGate {
    /// The place of one transaction, in a queue or among those under way.
    package final class Admission {
        fileprivate var shares: [Share] = []
        /// The lane in which it has to wait.
        fileprivate var lane: Lane?
        /// How often it has gone on to a narrower lane.
        fileprivate var moveCount = 0
        /// `nil` unless it is under way.
        fileprivate var beganAt: Instant?
        /// `nil` unless it waits.
        fileprivate var resume: (() -> Void)?

        package var isGranted: Bool { beganAt != nil }
    }

    /// What a transaction asks of one primary.
    fileprivate struct Share {
        let lane: Lane
        var cost = 0
        /// The longest time that one of its requests has taken, in nanoseconds.
        var delay: UInt64 = 0
        var outcome = RequestWindow.Outcome.answered
    }

    fileprivate final class Lane {
        var window: RequestWindow
        var queue = Queue<Admission>()

        init(_ window: RequestWindow) { self.window = window }
    }

    /// So many keys cost as much as one further request.
    private static let keysPerRequest = 8
    /// For how many write timeouts a transaction counts at least, if it does not end.
    ///
    /// A shorter time would admit transactions faster than a hot key at a distant primary serves them. Without any, those that wait
    /// for buffers could wait for ever for one that has the buffers and waits here.
    private static let countedTimeoutCount = 5

    /// Asks the driver to call ``serve(at:)`` soon, but not from within this closure.
    package var onDue: (() -> Void)?

    private let emptyWindow: RequestWindow
    private var ownership = Ownership.none
    /// One for each member of ``ownership``, made on first use.
    private var lanes: [Lane?] = []
    /// The lanes in which transactions wait.
    private var waiting: [Lane] = []
    private var isServingDue = false

    package init(for configuration: DataPlaneConfiguration, planeCount: Int = 1) {
        // The planes divide the first limit too. A window learns only from transactions that end, and a burst on hot keys would
        // otherwise begin with a queue that outlasts their locks.
        let leastLimit = max(4 / planeCount, 2)
        emptyWindow = RequestWindow(
            limit: max(32 / planeCount, leastLimit), within: leastLimit...max(1_024 / planeCount, 128),
            timeout: min(configuration.readTimeout, configuration.writeTimeout),
            reviewInterval: configuration.writeTimeout * Self.countedTimeoutCount)
    }

    /// Keeps the lanes of the members that stay; the transactions in the other lanes still get their turns.
    package func follow(_ ownership: Ownership) {
        let kept = ownership.table.indexes(in: self.ownership.table).map { $0.flatMap { lanes[Int($0)] } }
        (self.ownership, lanes) = (ownership, kept)
    }

    /// Admits the transaction that begins with `requests` if there is room; otherwise its caller must ``wait(for:_:)``.
    package func admit(_ requests: [CacheRequest], at now: Instant) -> Admission {
        let admission = Admission()
        for request in requests {
            guard case .transaction(let part, _) = request, let lane = lane(of: part) else { continue }
            let index = admission.shares.firstIndex { $0.lane === lane } ?? admission.shares.count
            if index == admission.shares.count { admission.shares.append(Share(lane: lane)) }
            admission.shares[index].cost += 1 + part.steps.count / Self.keysPerRequest
        }
        admission.lane = narrowestLane(of: admission) { !$0.queue.isEmpty || !$0.window.hasRoom(at: now) }
        if admission.lane == nil { grant(admission, at: now) }
        return admission
    }

    /// Calls `resume` once the admission is granted, unless it has ended before.
    package func wait(for admission: Admission, _ resume: @escaping () -> Void) {
        guard let lane = admission.lane.take() else { preconditionFailure("an admitted transaction waits") }
        admission.resume = resume
        enqueue(admission, in: lane)
    }

    /// Notes how long a request of an admitted transaction has taken.
    package func note(
        _ answer: CacheAnswer, to request: CacheRequest, after time: Duration,
        of admission: Admission
    ) {
        guard case .transaction(let part, _) = request, let lane = lane(of: part),
            let index = admission.shares.firstIndex(where: { $0.lane === lane })
        else { return }
        admission.shares[index].delay = max(admission.shares[index].delay, time.wholeNanoseconds)
        if case .failed(.timedOut) = answer { admission.shares[index].outcome = .timedOut }
    }

    /// Gives up the transaction's room, or its place in a queue.
    package func end(_ admission: Admission, at now: Instant) {
        admission.resume = nil
        guard let beganAt = admission.beganAt.take() else { return }
        for share in admission.shares {
            share.lane.window.end(
                cost: share.cost, beganAt: beganAt, share.outcome, delay: share.delay, at: now)
        }
        if !waiting.isEmpty { serveSoon() }
    }

    /// Admits the transactions that have room; returns when it has to be called again if none ends before.
    package func serve(at now: Instant) -> Instant? {
        isServingDue = false
        var admitted: [Admission] = []
        while let index = waiting.firstIndex(where: { $0.window.hasRoom(at: now) }) {
            // The lanes take turns, because their transactions also need room in each other.
            let lane = waiting.remove(at: index)
            let next = lane.queue.popFirst()
            if !lane.queue.isEmpty { waiting.append(lane) }
            guard let next, next.resume != nil else { continue }
            let limit = lane.window.limit
            if next.moveCount < next.shares.count,
                let narrower = narrowestLane(
                    of: next, where: { $0.window.limit * 2 <= limit && !$0.window.hasRoom(at: now) })
            {
                next.moveCount += 1
                enqueue(next, in: narrower)
            } else {
                grant(next, at: now)
                admitted.append(next)
            }
        }
        for admission in admitted { admission.resume.take()?() }
        return waiting.lazy.map(\.window.reviewAt).min()
    }

    /// Resumes every waiting transaction, whose requests must then fail.
    package func close(at now: Instant) {
        (onDue, ownership, lanes) = (nil, .none, [])
        for lane in exchange(&waiting, with: []) {
            while let admission = lane.queue.popFirst() {
                (admission.shares, admission.beganAt) = ([], now)
                admission.resume.take()?()
            }
        }
    }

    private func narrowestLane(of admission: Admission, where isClosed: (Lane) -> Bool) -> Lane? {
        admission.shares.map(\.lane).filter(isClosed).min { $0.window.limit < $1.window.limit }
    }

    private func grant(_ admission: Admission, at now: Instant) {
        for (index, share) in admission.shares.enumerated() {
            // A large transaction has only some of its keys in flight at a time, and leaves room for small ones.
            let cost = min(share.cost, share.lane.window.limit / 2)
            admission.shares[index].cost = cost
            // Asking makes the window count the cost in its present interval.
            _ = share.lane.window.hasRoom(at: now)
            share.lane.window.begin(cost: cost)
        }
        admission.beganAt = now
    }

    private func enqueue(_ admission: Admission, in lane: Lane) {
        if lane.queue.isEmpty {
            waiting.append(lane)
            serveSoon()
        }
        lane.queue.append(admission)
    }

    private func serveSoon() {
        if !exchange(&isServingDue, with: true) { onDue?() }
    }

    /// `nil` while there is no placement.
    private func lane(of part: SlotTransaction) -> Lane? {
        guard let member = ownership.ordering.primary(of: part.slots[0]).map(Int.init) else { return nil }
        let lane = lanes[member] ?? Lane(emptyWindow)
        lanes[member] = lane
        return lane
    }
}
