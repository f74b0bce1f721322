import GridCollections
import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
import GridReplication
import GridWire

/// Holds notices back until every write before them is visible to a read at any member.
///
/// In a *round* every member that can own slots drains its outboxes (``OutboxDrain``). One round is under way at a time, and
/// serves all notices that came before it. A write can take two hops: to an owner, and from there as an invalidation to a near
/// copy, or relayed to a new owner. So a notice waits for a second round, unless the first shows that no such write was under way.
struct VisibilityBarrier: ~Copyable {
    private struct Round: Sendable {
        var local: OutboxDrain.Wait
        var isLocalDrained = false
        var peers: PeerRound
        /// A member with another placement: it may serve a slot whose changes are no longer sent to it.
        var dissenter: NodeAddress?
        /// The sum of the members' counts of indirect writes; `nil` if one has not told its count.
        var indirectWriteCount: UInt64?

        mutating func add(indirectWriteCount count: UInt64?) {
            indirectWriteCount = count.flatMap { count in indirectWriteCount.map { $0 &+ count } }
        }
    }

    /// This node's part in a round that a peer has begun.
    private struct Request: Sendable {
        let link: LinkID
        let number: UInt64
        var wait: OutboxDrain.Wait
    }

    /// How much is released at once, so that a backlog does not overflow the connections.
    private static let burstByteCount = 1 << 20
    /// How often the barrier polls the outboxes, since other data planes may receive their acknowledgements.
    private static let pollInterval = Duration.milliseconds(1)
    private static let disagreementInterval = Duration.milliseconds(10)

    /// What has been released.
    var messages: MessageSender

    private let replica: Replica
    private let configuration: DataPlaneConfiguration
    private var drain: OutboxDrain
    private var held = HeldNotices()
    private var round: Round?
    private var completedRoundCount: UInt64 = 0
    /// The last round that began after writes which are all visible now.
    private var visibleRoundCount: UInt64 = 0
    /// What the last round found, if every member answered it under one placement.
    private var lastCount: (indirectWriteCount: UInt64, ownership: Ownership)?
    private var pace = RoundPace()
    /// Since when every round has found members with different placements.
    private var disagreesSince: Instant?
    private var wasJoiningInLastRound = false
    private var requests: [Request] = []
    private var alarm = Instant.distantFuture

    init(replica: Replica, configuration: DataPlaneConfiguration) {
        self.replica = replica
        self.configuration = configuration
        drain = OutboxDrain(replica: replica, configuration: configuration)
        messages = MessageSender(replica: replica, configuration: configuration)
    }

    /// Passes notices on after the writes that any member has made so far, and after all earlier notices.
    mutating func hold(_ notices: [Notice], over rpc: inout PeerRPC, at now: Moment) {
        let ownership = replica.ownership
        guard !held.isEmpty || ownership.addresses.count > 1 || isJoining(under: ownership) else {
            return release(notices, over: &rpc, at: now)
        }
        let number =
            PlantedDefect.earlyNotice.isPlanted ? 0 : completedRoundCount + (round == nil ? 1 : 2)
        for notice in notices { held.append(notice, until: number, urgency(of: notice)) }
        if round == nil, !held.hasDue(after: visibleRoundCount) || alarm == .distantFuture {
            advance(over: &rpc, at: now)
        }
    }

    private func urgency(of notice: Notice) -> RoundPace.Urgency {
        guard case .message(let publication) = notice,
            held.byteCount + notice.byteCount < PublicationQueue.congestionByteCount / 2
        else { return .blocking }
        return messages.expectsSubscriber(among: publication.recipients) ? .subscribed : .unsubscribed
    }

    /// Begins this node's part of a peer's round.
    mutating func serve(_ message: PeerMessage, over rpc: inout PeerRPC, at now: Moment) {
        // Over the limit the request is dropped, and the peer's round ends at its timeout.
        guard requests.count < configuration.maximumOperationCount else { return }
        advance(
            Request(link: message.link, number: message.header.request, wait: drain.begin(at: now.instant)),
            over: &rpc, at: now)
    }

    /// A member has drained its outboxes; `answer` is `nil` when it cannot answer.
    mutating func receive(_ answer: DrainAnswer?, from node: UInt16, over rpc: inout PeerRPC, at now: Moment)
    {
        guard var round = round.take() else { return }
        let ownership = round.local.ownership
        if let answer {
            round.peers.noteAnswer(from: node, over: rpc)
            round.add(indirectWriteCount: answer.indirectWriteCount)
            if answer.placement != ownership.ordering.fingerprint {
                round.dissenter = ownership.addresses[Int(node)]
            }
        } else {
            round.peers.giveUp(node, over: &rpc)
        }
        self.round = round
        if round.peers.isOver { advance(over: &rpc, at: now) }
    }

    /// Does what is due at a ``PeerRPC/Alarm/visibility``.
    mutating func reachedDeadline(over rpc: inout PeerRPC, at now: Moment) {
        guard alarm <= now.instant else { return }
        alarm = .distantFuture
        for request in exchange(&requests, with: []) { advance(request, over: &rpc, at: now) }
        advance(over: &rpc, at: now)
    }

    func checkInvariants() {
        precondition(held.isEmpty && requests.isEmpty || alarm != .distantFuture, "a notice has no deadline")
        messages.checkInvariants()
    }

    // MARK: Rounds

    /// Whether the placement names no other member only because this node has not placed the slots since it found its cluster.
    private func isJoining(under ownership: Ownership) -> Bool {
        ownership.addresses.isEmpty || ownership.addresses.count == 1 && replica.isPlacementDue
    }

    private mutating func advance(over rpc: inout PeerRPC, at now: Moment) {
        // A notice waits for at most three rounds, and one that does not count delays the next.
        while round != nil || nextRoundAt <= now.instant {
            var current = round.take() ?? beginRound(at: now.instant)
            guard advance(&current, over: &rpc, at: now) else {
                round = current
                break
            }
            finish(current, over: &rpc, at: now.instant)
        }
        var (due, byteCount) = ([Notice](), 0)
        while byteCount < Self.burstByteCount, let notice = held.takeDue(after: visibleRoundCount) {
            byteCount += notice.byteCount
            due.append(notice)
        }
        release(due, over: &rpc, at: now)
        guard !held.isEmpty else { return }
        let isPaused = round == nil && !held.hasDue(after: visibleRoundCount)
        setAlarm(at: isPaused ? nextRoundAt : now.instant + Self.pollInterval, over: &rpc)
    }

    private var nextRoundAt: Instant {
        held.urgency(after: visibleRoundCount).map(pace.nextRoundAt) ?? .distantFuture
    }

    private mutating func beginRound(at now: Instant) -> Round {
        let wait = drain.begin(at: now)
        let ownership = wait.ownership
        let asked = ownership.hosts.filter { $0 != ownership.localIndex }
        pace.noteRound(asking: asked.count, at: now)
        return Round(
            local: wait, peers: PeerRound(asking: asked, in: ownership),
            indirectWriteCount: wait.indirectWriteCount)
    }

    /// Returns whether the round is over.
    private mutating func advance(_ round: inout Round, over rpc: inout PeerRPC, at now: Moment) -> Bool {
        let age = now.instant.elapsed(since: round.local.beganAt)
        let addresses = round.local.ownership.addresses
        round.peers.advance(isOverdue: age >= configuration.probeDelay, over: &rpc, at: now) { node, rpc in
            let purpose = PeerRequest.Purpose.visibility(node: node)
            let request = rpc.ask(addresses[Int(node)], kind: DataKind.drain, purpose: purpose, at: now) {
                _ in
            }
            return request.map { [$0] }
        }
        if !round.isLocalDrained { round.isLocalDrained = drain.advance(&round.local, over: &rpc, at: now) }
        if age >= configuration.batchTimeout + configuration.failoverTimeout {
            round.peers.giveUp(over: &rpc)
        }
        return round.isLocalDrained && round.peers.isOver
    }

    /// Counts a round, unless the placement is changing; a disagreement that outlasts the write timeout is a fault.
    private mutating func finish(_ round: Round, over rpc: inout PeerRPC, at now: Instant) {
        let isJoining = isJoining(under: round.local.ownership)
        // The time for which the node has looked for its cluster does not count against its first placement.
        if exchange(&wasJoiningInLastRound, with: isJoining), !isJoining { disagreesSince = nil }
        let isAgreed =
            round.dissenter == nil && !isJoining
            && round.local.ownership.ordering.fingerprint == replica.ownership.ordering.fingerprint
        disagreesSince = isAgreed ? nil : disagreesSince ?? now
        let isSufficient = noteIndirectWrites(of: round, isAgreed: isAgreed)
        // A node that is refused, or finds no owner, never gets a placement, and must not block its publishers for ever.
        let timeout = configuration.writeTimeout + (isJoining ? configuration.bootstrapTimeout : .zero)
        // A leaving node does not wait for agreement: its peers drop it from their placement, and it never adopts that one.
        guard let start = disagreesSince, now < start + timeout, !replica.isLeaving else {
            completedRoundCount += 1
            return visibleRoundCount = completedRoundCount - (isSufficient ? 0 : 1)
        }
        if let dissenter = round.dissenter { rpc.effects.dissenter = dissenter }
        pace.pause(until: now + Self.disagreementInterval)
    }

    /// Returns whether a round has made the writes before it visible without a second one.
    ///
    /// If no member has made an indirect write since it began the round before, that round has covered the first hop of all.
    private mutating func noteIndirectWrites(of round: Round, isAgreed: Bool) -> Bool {
        let (ownership, former) = (round.local.ownership, lastCount.take())
        if isAgreed, round.peers.missed.isEmpty, let count = round.indirectWriteCount {
            lastCount = (count, ownership)
            if let former, former.indirectWriteCount == count, former.ownership === ownership { return true }
        }
        return !isJoining(under: ownership) && ownership.addresses.count <= ownership.table.ownerCount
    }

    private mutating func advance(_ request: Request, over rpc: inout PeerRPC, at now: Moment) {
        var request = request
        guard drain.advance(&request.wait, over: &rpc, at: now) else {
            requests.append(request)
            return setAlarm(at: now.instant + Self.pollInterval, over: &rpc)
        }
        // Under a new placement the changes may have moved to other outboxes, so the round must not count.
        let placement = request.wait.ownership.ordering.fingerprint
        let isCurrent = placement == replica.ownership.ordering.fingerprint
        let answer = DrainAnswer(
            placement: isCurrent ? placement : 0, indirectWriteCount: request.wait.indirectWriteCount)
        rpc.reply(kind: DataKind.drainAnswer, to: request.number, on: request.link, at: now) {
            $0.write(answer)
        }
    }

    private mutating func setAlarm(at instant: Instant, over rpc: inout PeerRPC) {
        guard instant < alarm else { return }
        alarm = instant
        rpc.set(.visibility, at: instant)
    }

    private mutating func release(_ notices: [Notice], over rpc: inout PeerRPC, at now: Moment) {
        var publications: [Publication] = []
        for notice in notices {
            switch notice {
            case .answer(let clusterQuery): rpc.effects.completedQueries.append(clusterQuery)
            case .message(let publication): publications.append(publication)
            }
        }
        if !publications.isEmpty { messages.send(publications, over: &rpc, at: now) }
    }
}
