import GridCollections
import GridDeterminism
import GridIdentity
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
import GridWire

/// Raises the fences of tags at every member, as a rule in one round trip and whatever the number of entries.
///
/// Each member answers with the latest basis that it has seen for these tags. If one is above the fence, because a clock is ahead
/// or a write came meanwhile, a second round raises the fence above it. A silent member gets the fence from ``FenceExchange``.
struct InvalidationCoordinator: ~Copyable {
    typealias Key = GenerationalTable<Invalidation>.Key

    struct Invalidation: Sendable {
        let id: ClusterQueryID
        let tags: [TagID]
        /// Until when a round is repeated while members disagree on the membership.
        let timesOutAt: Instant
        let endsAt: Instant
        var stamp: HybridTimestamp
        var round: PeerRound
        var latestBasis = HybridTimestamp.zero
        /// Whether `stamp` is above every basis that a complete round has reported.
        var isRaised = false
        var isViewDisputed = false
        var isClockRefused = false
    }

    private static let pause = Duration.milliseconds(5)

    private let replica: Replica
    private let configuration: DataPlaneConfiguration
    private var invalidations = GenerationalTable<Invalidation>()
    private var timetable = Timetable<Key>()

    init(replica: Replica, configuration: DataPlaneConfiguration) {
        self.replica = replica
        self.configuration = configuration
    }

    var count: Int { invalidations.count }

    var nextDeadline: Instant { timetable.next }

    /// Begins an invalidation; the answer is a ``CompletedQuery``.
    mutating func begin(_ id: ClusterQueryID, of tags: [TagID], over rpc: inout PeerRPC, at now: Moment) {
        precondition(tags.count <= ClusterQuery.maximumTagCount, "an invalidation of \(tags.count) tags")
        let stamp = replica.clock.stamp(at: now.wall)
        _ = raise(tags, to: stamp, at: now.wall)
        let key = invalidations.insert(
            Invalidation(
                id: id, tags: tags, timesOutAt: now.instant + configuration.failoverTimeout,
                endsAt: now.instant + configuration.writeTimeout, stamp: stamp, round: roundOfOthers()))
        timetable.add(key, at: now.instant + Self.pause)
        advance(key, isOnTime: false, over: &rpc, at: now)
    }

    mutating func reachedDeadline(over rpc: inout PeerRPC, at now: Moment) {
        while let key = timetable.takeDue(at: now.instant) {
            advance(key, isOnTime: true, over: &rpc, at: now)
            if invalidations.contains(key) { timetable.add(key, at: now.instant + Self.pause) }
        }
    }

    /// Reads the answer of a member.
    mutating func receive(
        _ reader: inout WireReader, from node: UInt16, for key: Key, over rpc: inout PeerRPC, at now: Moment
    ) throws(WireError) {
        let (answer, basis) = (try reader.readFlushAnswer(), HybridTimestamp(packed: try reader.readUInt64()))
        _ = invalidations.update(key) { invalidation in
            invalidation.round.noteAnswer(from: node, over: rpc)
            invalidation.latestBasis = max(invalidation.latestBasis, basis)
            if !answer.isClockAcceptable { invalidation.isClockRefused = true }
            if answer.view != invalidation.round.ownership.ordering.fingerprint {
                invalidation.isViewDisputed = true
            }
        }
        advance(key, isOnTime: false, over: &rpc, at: now)
    }

    /// Records that a member cannot answer.
    mutating func fail(_ node: UInt16, for key: Key, over rpc: inout PeerRPC, at now: Moment) {
        _ = invalidations.update(key) { $0.round.giveUp(node, over: &rpc) }
        advance(key, isOnTime: false, over: &rpc, at: now)
    }

    /// Takes part in an invalidation that another member coordinates.
    func serve(_ message: PeerMessage, _ reader: inout WireReader, over rpc: inout PeerRPC, at now: Moment)
        throws(WireError)
    {
        let stamp = HybridTimestamp(packed: try reader.readUInt64())
        var tags: [TagID] = []
        for _ in 0..<(try reader.readCount(of: "tags", maximum: ClusterQuery.maximumTagCount)) {
            if let tag = TagID(rawValue: try reader.readUInt64()) { tags.append(tag) }
        }
        let answer = FlushAnswer(
            isClockAcceptable: raise(tags, to: stamp, at: now.wall),
            view: replica.isPlacementDue ? 0 : replica.ownership.ordering.fingerprint)
        let basis = replica.tags.fences.latestBasis(of: tags)
        rpc.reply(kind: DataKind.invalidationAnswer, to: message.header.request, on: message.link, at: now) {
            $0.write(answer)
            $0.write(basis.packed)
        }
    }

    // MARK: Private

    /// Advances an invalidation; a disputed round is repeated only on a timer (`isOnTime`), which gives members time to agree.
    private mutating func advance(_ key: Key, isOnTime: Bool, over rpc: inout PeerRPC, at now: Moment) {
        guard var invalidation = invalidations[key] else { return }
        var mayRepeat = isOnTime
        while true {
            ask(&invalidation, key, isOverdue: isOnTime, over: &rpc, at: now)
            let round = invalidation.round
            guard round.isOver, now.instant < invalidation.endsAt else { break }
            replica.tags.noteMissed(by: round.ownership.nodes(round.missed))
            let isDisputed =
                invalidation.isViewDisputed || replica.isPlacementDue || round.ownership !== replica.ownership
            // Fail if no owner has the fence: a member without slots may exit at any time, and its fences would be lost.
            let hosts = round.ownership.hosts
            if round.ownership.isGuest, hosts.allSatisfy(round.missed.contains) {
                let failure = OperationFailure.ownersUnreachable(
                    answered: 0, required: 1, unreachable: round.ownership.nodes(hosts))
                return finish(key, with: failure, over: &rpc)
            }
            if isDisputed, now.instant < invalidation.timesOutAt {
                guard exchange(&mayRepeat, with: false) else { break }
                invalidation.isRaised = false
            } else if !invalidation.isRaised, invalidation.latestBasis > invalidation.stamp,
                !PlantedDefect.hastyInvalidation.isPlanted
            {
                (invalidation.stamp, invalidation.isRaised) = (replica.clock.stamp(at: now.wall), true)
                _ = raise(invalidation.tags, to: invalidation.stamp, at: now.wall)
            } else {
                return finish(key, with: invalidation.isClockRefused ? .clockTooFarAhead : nil, over: &rpc)
            }
            (invalidation.round, invalidation.isViewDisputed) = (roundOfOthers(), false)
        }
        invalidations[key] = invalidation
        guard invalidation.endsAt <= now.instant else { return }
        let silent = invalidation.round.ownership.nodes(invalidation.round.waitingNodes)
        replica.tags.noteMissed(by: silent)
        invalidation.round.giveUp(over: &rpc)
        finish(key, with: .timedOut(answered: 0, required: 1, silent: silent), over: &rpc)
    }

    private mutating func finish(_ key: Key, with failure: OperationFailure?, over rpc: inout PeerRPC) {
        guard let id = invalidations.remove(key)?.id else { return }
        timetable.skip { [invalidations] in !invalidations.contains($0) }
        rpc.effects.completedQueries.append(
            CompletedQuery(
                clusterQuery: id, result: failure.map { .failure($0) } ?? .success(ClusterQueryResults())))
    }

    private func ask(
        _ invalidation: inout Invalidation, _ key: Key, isOverdue: Bool, over rpc: inout PeerRPC,
        at now: Moment
    ) {
        let (tags, stamp, addresses) = (
            invalidation.tags, invalidation.stamp, invalidation.round.ownership.addresses
        )
        invalidation.round.advance(isOverdue: isOverdue, over: &rpc, at: now) { node, rpc in
            let request = rpc.ask(
                addresses[Int(node)], kind: DataKind.invalidation, purpose: .invalidation(key, node: node),
                at: now
            ) { writer in
                writer.write(stamp.packed)
                writer.writeCount(tags.count)
                for tag in tags { writer.write(tag.rawValue) }
            }
            return request.map { [$0] }
        }
    }

    private func roundOfOthers() -> PeerRound {
        let ownership = replica.ownership
        return PeerRound(asking: ownership.others, in: ownership)
    }

    private func raise(_ tags: [TagID], to stamp: HybridTimestamp, at wall: WallTime) -> Bool {
        replica.tags.raise(tags.map { TagFences.Fence(tag: $0.rawValue, stamp: stamp) }, at: wall)
    }
}
