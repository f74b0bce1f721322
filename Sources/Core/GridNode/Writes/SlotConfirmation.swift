import GridCollections
import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
import GridReplication
import GridVersioning
import GridWire

/// Confirms this node's primary slots in the background, so that the first change in each needs no ``ReplicaQuery``.
///
/// A round sends one *claim* for all unconfirmed slots to each member that can hold entries, and judges the answers with a
/// ``TakeoverTally``. One data plane does it, and only while a slot is unconfirmed. While a member takes no claims, only replica
/// queries confirm slots.
struct SlotConfirmation: ~Copyable {
    private struct Round {
        var tally: TakeoverTally
        /// The claimed slots in which no respondent so far has leftovers.
        var slots: SlotSet
        var requests: [PeerRequest.Key] = []
    }

    /// The interval grows with the cluster, so that a node sends at most about 100 claims per second.
    private static let intervalPerMember = Duration.milliseconds(10)
    /// After each so many rounds the pause grows by one interval, because a long handoff can take minutes.
    private static let roundsPerStep = 16
    private static let maximumStepCount = 10

    private(set) var nextDeadline = Instant.distantFuture

    private let replica: Replica
    private let configuration: DataPlaneConfiguration
    private var round: Round?
    /// How many rounds have begun since a slot last became unconfirmed.
    private var roundCount = 0

    init(replica: Replica, configuration: DataPlaneConfiguration) {
        self.replica = replica
        self.configuration = configuration
    }

    /// Takes up the work if a slot has become unconfirmed, and no other plane has done so.
    @inline(__always)
    mutating func claim(at now: Moment) {
        if _slowPath(replica.primaryState.beginReview()) { restart(at: now.instant) }
    }

    mutating func reachedDeadline(over rpc: inout PeerRPC, at now: Moment) {
        guard nextDeadline <= now.instant else { return }
        guard !replica.primaryState.takeNewDoubts() else { return restart(at: now.instant) }
        nextDeadline =
            now.instant + interval * min(1 + roundCount / Self.roundsPerStep, Self.maximumStepCount)
        guard round == nil else { return }
        let ownership = replica.ownership
        let slots = SlotSet(ownership.primarySlots.filter { !replica.primaryState.confirmed.contains($0) })
        let members = ownership.hosts.filter { $0 != ownership.localIndex }
        guard !slots.isEmpty, !members.isEmpty, !replica.isLeaving, !replica.primaryState.hasResigned,
            members.allSatisfy({ rpc.member($0, of: ownership, supports: .slotClaims) })
        else {
            nextDeadline = .distantFuture
            return replica.primaryState.endReview()
        }
        roundCount += 1
        ask(members, about: slots, in: ownership, over: &rpc, at: now)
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
        let leftovers = SlotLeftovers(replica: replica).slots(among: claimed, at: now.instant)
        rpc.reply(kind: DataKind.slotClaimAnswer, to: message.header.request, on: message.link, at: now) {
            $0.write(watermark)
            $0.write(leftovers)
        }
    }

    /// Reads a member's answer, and confirms what the answers allow if it is the last.
    mutating func receive(_ reader: inout WireReader, to request: PeerRequest.Key) throws(WireError) {
        let (watermark, leftovers) = (try reader.readWatermark(), try reader.readSlotSet())
        guard var current = round.take() else { return }
        current.requests.removeAll { $0 == request }
        current.tally.add(watermark)
        current.slots = current.slots.subtracting(leftovers)
        guard current.requests.isEmpty else { return round = current }
        current.tally.confirm(free: current.slots, at: replica)
    }

    /// Gives up the round, because one member will not answer.
    mutating func fail(over rpc: inout PeerRPC) {
        for request in round.take()?.requests ?? [] { rpc.take(request) }
    }

    /// At least `writeTimeout`, so that a stand-in which has caused a doubt has ended its request before the first round.
    private var interval: Duration {
        max(configuration.writeTimeout, Self.intervalPerMember * replica.ownership.table.members.count)
    }

    @inline(never)
    private mutating func restart(at now: Instant) { (nextDeadline, roundCount) = (now + interval, 0) }

    private mutating func ask(
        _ members: [UInt16], about slots: SlotSet, in ownership: Ownership, over rpc: inout PeerRPC,
        at now: Moment
    ) {
        round = Round(tally: TakeoverTally(ownership, respondentCount: members.count), slots: slots)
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
