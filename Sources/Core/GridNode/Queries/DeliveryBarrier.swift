import GridCollections
import GridDeterminism
import GridIdentity
import GridLink
import GridReplication
import GridWire

/// Waits until every owner has the writes that have been acknowledged: each member answers once its outboxes have delivered what is in them now.
///
/// `WAIT` asks for that. So does a list of keys where owners evict, because it then takes the keys of all of them and not only those of
/// the primaries, and must not name a deleted one. A list does not wait for an owner that takes long.
struct DeliveryBarrier: ~Copyable {
    typealias Key = GenerationalTable<Wait>.Key

    /// Who waits.
    enum Waiter: Sendable {
        /// With the ``RecentWrites/removalCount`` at its beginning.
        case survey(ClusterQueries.Key, removalCount: UInt64)
        case user(SurveyID)
        case peer(LinkID, request: UInt64)
    }

    struct Wait: Sendable {
        let waiter: Waiter
        let endsAt: Instant
        var marks: [(outbox: Outbox, mark: UInt64)]
        var round: PeerRound
        /// Whether every member that has answered has delivered everything.
        var isDelivered = true
    }

    private static let pause = Duration.milliseconds(1)
    private static let longestWait = Duration.seconds(10)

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

    /// Begins to wait for a user, whose answer is a ``CompletedSurvey``.
    mutating func begin(_ id: SurveyID, within time: Duration?, over rpc: inout PeerRPC, at now: Moment) {
        let (ownership, time) = (replica.ownership, min(time ?? Self.longestWait, Self.longestWait))
        let others = ownership.hosts.filter { $0 != ownership.localIndex }
        guard others.allSatisfy({ rpc.member($0, of: ownership, supports: .ordering) }) else {
            return rpc.effects.surveyed.append(
                CompletedSurvey(survey: id, result: .success(SurveyFindings())))
        }
        _ = begin(.user(id), asking: others, in: ownership, for: time, over: &rpc, at: now)
    }

    /// Begins to wait for a peer, as long as that waits itself.
    mutating func serve(
        _ request: UInt64, _ reader: inout WireReader, on link: LinkID, over rpc: inout PeerRPC,
        at now: Moment
    ) throws(WireError) {
        let time = reader.remainingByteCount > 0 ? .milliseconds(try reader.readUInt32()) : patience * 3 / 4
        _ = begin(
            .peer(link, request: request), asking: [], in: replica.ownership,
            for: min(time, Self.longestWait),
            over: &rpc, at: now)
    }

    /// A member has answered, or cannot; returns the survey if it may go on.
    mutating func receive(
        _ isDelivered: Bool, from node: UInt16, for key: Key, over rpc: inout PeerRPC, at now: Moment
    ) -> ClusterQueries.Key? {
        _ = waits.update(key) {
            $0.round.noteAnswer(from: node, over: rpc)
            if !isDelivered { $0.isDelivered = false }
        }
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
        let milliseconds = UInt32(wait.endsAt.elapsed(since: now.instant).wholeNanoseconds / 1_000_000)
        wait.round.advance(isOverdue: false, over: &rpc, at: now) { node, rpc in
            rpc.ask(addresses[Int(node)], kind: DataKind.barrier, purpose: .barrier(key, node: node), at: now)
            { $0.write(milliseconds) }.map { [$0] }
        }
        wait.marks.removeAll { $0.outbox.hasDeliveredKeys(before: $0.mark) }
        guard wait.marks.isEmpty && wait.round.isOver || wait.endsAt <= now.instant else {
            waits[key] = wait
            return nil
        }
        wait.round.giveUp(over: &rpc)
        waits.remove(key)
        let isDelivered = wait.isDelivered && wait.marks.isEmpty && wait.round.missed.isEmpty
        switch wait.waiter {
        case .user(let id):
            var findings = SurveyFindings()
            // A member that has just died may have taken writes with it.
            findings.isDelivered =
                isDelivered
                && (replica.completeness.absentees.isEmpty || !replica.isRebalancing(at: now.instant))
            rpc.effects.surveyed.append(CompletedSurvey(survey: id, result: .success(findings)))
            return nil
        case .peer(let link, let request):
            rpc.reply(kind: DataKind.barrierAnswer, to: request, on: link, at: now) {
                $0.write(UInt8(isDelivered ? 1 : 0))
            }
            return nil
        case .survey(let survey, let removalCount):
            deliveredCount = max(deliveredCount, removalCount)
            return survey
        }
    }
}
