import GridCollections
import GridDeterminism
import GridIdentity
import GridLink
import GridReplication

/// Lets a list of keys wait until every owner has the deletions that this node's users were told of.
///
/// Where owners evict, a list takes the keys of all of them and not only those of the primaries. So each member is asked to answer once
/// its outboxes have delivered what is in them now. An owner that takes long is not waited for.
struct DeliveryBarrier: ~Copyable {
    typealias Key = GenerationalTable<Wait>.Key

    /// Who waits.
    enum Waiter: Sendable {
        /// With the ``RecentWrites/removalCount`` at its beginning.
        case survey(ClusterQueries.Key, removalCount: UInt64)
        case peer(LinkID, request: UInt64)
    }

    struct Wait: Sendable {
        let waiter: Waiter
        let endsAt: Instant
        var marks: [(outbox: Outbox, mark: UInt64)]
        var round: PeerRound
    }

    private static let pause = Duration.milliseconds(1)

    private let replica: Replica
    private let patience: Duration
    private var waits = GenerationalTable<Wait>()
    private var timetable = Timetable<Key>()
    /// How many of the removals are known to have arrived.
    private var deliveredCount: UInt64 = 0

    init(replica: Replica, configuration: DataPlaneConfiguration) {
        self.replica = replica
        patience = configuration.silenceLimit
    }

    var nextDeadline: Instant { timetable.next }

    /// Whether a key may have been removed for a user of this node, and still be at another owner.
    var isNeeded: Bool { replica.recentWrites.removalCount > deliveredCount && !replica.slots.isAlone }

    /// Begins to wait for a survey; returns the survey if it may go on at once.
    mutating func begin(for survey: ClusterQueries.Key, over rpc: inout PeerRPC, at now: Moment)
        -> ClusterQueries.Key?
    {
        let ownership = replica.ownership
        let others = ownership.others.filter { rpc.member($0, of: ownership, supports: .ordering) }
        let waiter = Waiter.survey(survey, removalCount: replica.recentWrites.removalCount)
        return begin(waiter, asking: others, in: ownership, for: patience, over: &rpc, at: now)
    }

    /// Begins to wait for a peer, a little less long than that waits itself.
    mutating func serve(_ request: UInt64, on link: LinkID, over rpc: inout PeerRPC, at now: Moment) {
        _ = begin(
            .peer(link, request: request), asking: [], in: replica.ownership, for: patience * 3 / 4,
            over: &rpc, at: now)
    }

    /// A member has answered, or cannot; returns the survey if it may go on.
    mutating func receive(from node: UInt16, for key: Key, over rpc: inout PeerRPC, at now: Moment)
        -> ClusterQueries.Key?
    {
        _ = waits.update(key) { $0.round.noteAnswer(from: node, over: rpc) }
        return advance(key, over: &rpc, at: now)
    }

    /// Returns the surveys that may go on.
    mutating func reachedDeadline(over rpc: inout PeerRPC, at now: Moment) -> [ClusterQueries.Key] {
        var surveys: [ClusterQueries.Key] = []
        while let key = timetable.takeDue(at: now.instant) {
            if let survey = advance(key, over: &rpc, at: now) { surveys.append(survey) }
            if waits.contains(key) { timetable.add(key, at: now.instant + Self.pause) }
        }
        return surveys
    }

    private mutating func begin(
        _ waiter: Waiter, asking nodes: [UInt16], in ownership: Ownership, for patience: Duration,
        over rpc: inout PeerRPC, at now: Moment
    ) -> ClusterQueries.Key? {
        let marks = ownership.outboxes.compactMap { $0 }.map { (outbox: $0, mark: $0.mark) }
        let key = waits.insert(
            Wait(
                waiter: waiter, endsAt: now.instant + patience, marks: marks,
                round: PeerRound(asking: nodes, in: ownership)))
        defer { if waits.contains(key) { timetable.add(key, at: now.instant + Self.pause) } }
        return advance(key, over: &rpc, at: now)
    }

    private mutating func advance(_ key: Key, over rpc: inout PeerRPC, at now: Moment) -> ClusterQueries.Key?
    {
        guard var wait = waits[key] else { return nil }
        let addresses = wait.round.ownership.addresses
        wait.round.advance(isOverdue: false, over: &rpc, at: now) { node, rpc in
            rpc.ask(addresses[Int(node)], kind: DataKind.barrier, purpose: .barrier(key, node: node), at: now)
            { _ in }.map { [$0] }
        }
        wait.marks.removeAll { $0.outbox.hasDeliveredKeys(before: $0.mark) }
        guard wait.marks.isEmpty && wait.round.isOver || wait.endsAt <= now.instant else {
            waits[key] = wait
            return nil
        }
        wait.round.giveUp(over: &rpc)
        waits.remove(key)
        switch wait.waiter {
        case .peer(let link, let request):
            rpc.reply(kind: DataKind.barrierAnswer, to: request, on: link, at: now) { _ in }
            return nil
        case .survey(let survey, let removalCount):
            deliveredCount = max(deliveredCount, removalCount)
            return survey
        }
    }
}
