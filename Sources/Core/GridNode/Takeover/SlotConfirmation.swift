import GridCollections
import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
import GridReplication
import GridVersioning
import GridWire

/// Confirms this node's primary slots in the background, so that the first request in each needs no ``ReplicaQuery``.
///
/// A round sends one *claim* for all unconfirmed slots to each member that can hold entries, and judges the answers with a
/// ``TakeoverTally``. One data plane does it, and only while a slot is unconfirmed. While a member takes no claims, only replica
/// queries confirm slots.
///
/// The answers also tell which slots are up to date; see ``PrimaryState``. Plain reads cannot wait a second for that, so one that
/// needs a replica query starts a *hurried* round on its own data plane. Such a round confirms nothing for changes.
struct SlotConfirmation: ~Copyable {
    /// What the answers so far allow for one use.
    private struct Verdict {
        var tally: TakeoverTally
        /// The claimed slots that no respondent has objected to.
        var slots: SlotSet

        mutating func add(_ watermark: Watermark, objections: SlotSet) {
            tally.add(watermark)
            slots = slots.subtracting(objections)
        }
    }

    private struct Round {
        var reads: Verdict
        /// `nil` if the round is hurried.
        var changes: Verdict?
        var requests: [PeerRequest.Key] = []
    }

    /// The interval grows with the cluster, so that a node sends at most about 100 claims per second.
    private static let intervalPerMember = Duration.milliseconds(10)
    /// After each so many rounds the pause grows by one interval, because a long handoff can take minutes.
    private static let roundsPerStep = 16
    private static let maximumStepCount = 10

    private let replica: Replica
    private let configuration: DataPlaneConfiguration
    private var round: Round?
    private var reviewAt = Instant.distantFuture
    private var hurryAt = Instant.distantFuture
    /// How many rounds have begun since a slot last became unconfirmed.
    private var roundCount = 0

    init(replica: Replica, configuration: DataPlaneConfiguration) {
        self.replica = replica
        self.configuration = configuration
    }

    var nextDeadline: Instant {
        // The getter is mutating because a nonmutating one would copy the round.
        @inline(__always) mutating get { min(reviewAt, hurryAt) }
    }

    /// Takes up the work if a slot has become unconfirmed or a read was delayed, and no other plane has done so.
    @inline(__always)
    mutating func claim(at now: Moment) {
        if _slowPath(replica.primaryState.beginReview()) { restart(at: now.instant) }
        let isHurried = replica.primaryState.beginHurry(
            pausingUntil: now.instant + interval(atLeast: configuration.probeDelay))
        if _slowPath(isHurried) { hurryAt = now.instant }
    }

    mutating func reachedDeadline(over rpc: inout PeerRPC, at now: Moment) {
        if reviewAt <= now.instant { review(over: &rpc, at: now) }
        guard hurryAt <= now.instant else { return }
        hurryAt = .distantFuture
        if round == nil { beginRound(for: .reads, over: &rpc, at: now) }
    }

    /// Answers the claim of a peer, laid out as ``GridReplication/DataKind/slotClaim`` states.
    func serve(_ message: PeerMessage, _ reader: inout WireReader, over rpc: inout PeerRPC, at now: Moment)
        throws(WireError)
    {
        let claimed = try reader.readSlotSet()
        // The watermark is read first: once it names the claimant's placement, this node begins nothing in the slots as their primary.
        let outbox =
            replica.primaryState.hasResigned ? nil : rpc.outbox(behind: message.link, in: replica.ownership)
        let watermark = outbox.map { Watermarks(replica: replica).watermark(for: $0, at: now.wall) } ?? .none
        let keysDelivered =
            outbox?.keysDelivered(at: replica.clock.stamp(at: now.wall), replica.directWrites) ?? .zero
        // The claimant has marked the slot when a stand-in began, which may be before the stand-in's write is stamped.
        let isStandingIn = keysDelivered.wall <= replica.primaryState.standsInUntil
        let leftovers = SlotLeftovers(replica: replica)
        let (held, hiding) = (
            leftovers.slots(among: claimed, at: now.instant),
            outbox.map { leftovers.slots(hidingChangesFrom: $0, among: claimed) } ?? SlotSet()
        )
        rpc.reply(kind: DataKind.slotClaimAnswer, to: message.header.request, on: message.link, at: now) {
            $0.write(watermark)
            $0.write(held)
            $0.write(isStandingIn ? 0 : keysDelivered.packed)
            $0.write(hiding)
        }
    }

    /// Reads a member's answer, and confirms what the answers allow if it is the last.
    mutating func receive(_ reader: inout WireReader, to request: PeerRequest.Key) throws(WireError) {
        let (watermark, leftovers) = (try reader.readWatermark(), try reader.readSlotSet())
        var (keyWatermark, hiding) = (watermark, leftovers)
        // A member of release 0.5.0 ends here, and what suffices for changes suffices for reads.
        if reader.remainingByteCount > 0 {
            keyWatermark.delivered = HybridTimestamp(packed: try reader.readUInt64())
            hiding = try reader.readSlotSet()
        }
        guard var current = round.take() else { return }
        current.requests.removeAll { $0 == request }
        current.reads.add(keyWatermark, objections: hiding)
        current.changes?.add(watermark, objections: leftovers)
        guard current.requests.isEmpty else { return round = current }
        current.reads.tally.confirm(free: current.reads.slots, for: .reads, at: replica)
        if let changes = current.changes {
            changes.tally.confirm(free: changes.slots, for: .changes, at: replica)
        }
    }

    /// Gives up the round, because one member will not answer.
    mutating func fail(over rpc: inout PeerRPC) {
        for request in round.take()?.requests ?? [] { rpc.take(request) }
    }

    /// At least `writeTimeout`, so that a stand-in which has caused a doubt has ended its request before the first round.
    private var interval: Duration { interval(atLeast: configuration.writeTimeout) }

    @inline(never)
    private func interval(atLeast shortest: Duration) -> Duration {
        max(shortest, Self.intervalPerMember * replica.ownership.table.members.count)
    }

    @inline(never)
    private mutating func restart(at now: Instant) { (reviewAt, roundCount) = (now + interval, 0) }

    private mutating func review(over rpc: inout PeerRPC, at now: Moment) {
        guard !replica.primaryState.takeNewDoubts() else { return restart(at: now.instant) }
        reviewAt = now.instant + interval * min(1 + roundCount / Self.roundsPerStep, Self.maximumStepCount)
        guard round?.changes == nil else { return }
        // A hurried round gives way, or a steady stream of them would keep the slots unconfirmed.
        fail(over: &rpc)
        guard beginRound(for: .changes, over: &rpc, at: now) else {
            reviewAt = .distantFuture
            return replica.primaryState.endReview()
        }
        roundCount += 1
    }

    /// Claims the slots that do not allow this use yet; returns `false` if there are none, or claims cannot confirm them.
    @discardableResult
    private mutating func beginRound(for use: PrimaryState.Use, over rpc: inout PeerRPC, at now: Moment)
        -> Bool
    {
        let (ownership, state) = (replica.ownership, replica.primaryState)
        let open = SlotSet(ownership.primarySlots.filter { !state.confirmed.contains($0) })
        let readable = replica.slots.synced(among: open.subtracting(state.upToDate.intersection(open)))
        let slots = use == .changes ? open : readable
        let members = ownership.hosts.filter { $0 != ownership.localIndex }
        guard !slots.isEmpty, !members.isEmpty, !replica.isLeaving, !state.hasResigned else { return false }
        let tally = TakeoverTally(ownership, respondentCount: members.count)
        round = Round(
            reads: Verdict(tally: tally, slots: readable),
            changes: use == .changes ? Verdict(tally: tally, slots: open) : nil)
        ask(members, about: slots, in: ownership, over: &rpc, at: now)
        return true
    }

    private mutating func ask(
        _ members: [UInt16], about slots: SlotSet, in ownership: Ownership, over rpc: inout PeerRPC,
        at now: Moment
    ) {
        for member in members {
            let address = ownership.addresses[Int(member)]
            let request = rpc.ask(address, kind: DataKind.slotClaim, purpose: .slotClaim, at: now) {
                $0.write(slots)
            }
            guard let request else { return fail(over: &rpc) }
            round?.requests.append(request)
            rpc.set(.request(request), at: now.instant + configuration.batchTimeout)
        }
    }
}
