import GridCollections
import GridDeterminism
import GridIdentity
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
import GridWire

/// Flushes the cluster in two rounds, however many keys there are.
///
/// In the first round every member holds back its conditional changes and transactions, and its answer carries its clock. The
/// fence is stamped after that, so it is above every acknowledged write, and no increment or change of expiry can carry a value
/// past it. The second round raises the fence and releases the changes. A silent member gets the fence from ``FenceGossip``.
struct FlushCoordinator: ~Copyable {
    typealias Key = GenerationalTable<Flush>.Key

    struct Flush: Sendable {
        let id: ClusterQueryID
        let space: KeySpace?
        /// Identifies the flush to the members.
        let name: HybridTimestamp
        /// Until when the first round is repeated while members disagree on the membership.
        let timesOutAt: Instant
        let endsAt: Instant
        var round: PeerRound
        /// `nil` in the first round.
        var fences: FlushFences?
        var isViewDisputed = false
        var isClockRefused = false
    }

    private static let pause = Duration.milliseconds(5)

    private let replica: Replica
    private let configuration: DataPlaneConfiguration
    private var flushes = GenerationalTable<Flush>()
    private var timetable = Timetable<Key>()

    init(replica: Replica, configuration: DataPlaneConfiguration) {
        self.replica = replica
        self.configuration = configuration
    }

    var count: Int { flushes.count }

    var nextDeadline: Instant { timetable.next }

    /// Begins to flush one logical database, or all; the answer is a ``CompletedQuery``.
    mutating func begin(_ id: ClusterQueryID, of space: KeySpace?, over rpc: inout PeerRPC, at now: Moment) {
        let round = roundOfEverybody()
        let name = replica.clock.stamp(at: now.wall)
        hold(for: name, at: now)
        let key = flushes.insert(
            Flush(
                id: id, space: space, name: name, timesOutAt: now.instant + configuration.failoverTimeout,
                endsAt: now.instant + configuration.writeTimeout, round: round))
        timetable.add(key, at: now.instant + Self.pause)
        advance(key, isOnTime: false, over: &rpc, at: now)
    }

    mutating func reachedDeadline(over rpc: inout PeerRPC, at now: Moment) {
        while let key = timetable.takeDue(at: now.instant) {
            advance(key, isOnTime: true, over: &rpc, at: now)
            if flushes.contains(key) { timetable.add(key, at: now.instant + Self.pause) }
        }
    }

    /// A member has answered; `answer` is `nil` when it cannot.
    mutating func receive(
        _ answer: FlushAnswer?, from node: UInt16, for key: Key, over rpc: inout PeerRPC, at now: Moment
    ) {
        guard var flush = flushes[key] else { return }
        if let answer {
            flush.round.noteAnswer(from: node, over: rpc)
            if !answer.isClockAcceptable { flush.isClockRefused = true }
            if answer.view != Self.view(of: flush.round.ownership) { flush.isViewDisputed = true }
        } else {
            flush.round.giveUp(node, over: &rpc)
        }
        flushes[key] = flush
        advance(key, isOnTime: false, over: &rpc, at: now)
    }

    /// Takes a step of a flush that another member coordinates.
    mutating func serve(
        _ message: PeerMessage, _ reader: inout WireReader, over rpc: inout PeerRPC, at now: Moment
    ) throws(WireError) {
        let name = HybridTimestamp(packed: try reader.readUInt64())
        var isAccepted = message.isClockAcceptable
        if try reader.readUInt8() == 0 {
            hold(for: name, at: now)
        } else {
            isAccepted = raise(try reader.readFlushFences(), for: name, at: now)
        }
        let answer = FlushAnswer(
            isClockAcceptable: isAccepted, view: replica.isPlacementDue ? 0 : Self.view(of: replica.ownership)
        )
        rpc.reply(kind: DataKind.flushAnswer, to: message.header.request, on: message.link, at: now) {
            $0.write(answer)
        }
    }

    // MARK: Private

    /// Advances a flush; a disputed round is repeated only on a timer (`isOnTime`), which gives members time to agree.
    private mutating func advance(_ key: Key, isOnTime: Bool, over rpc: inout PeerRPC, at now: Moment) {
        guard var flush = flushes[key] else { return }
        ask(&flush, key, isOverdue: isOnTime, over: &rpc, at: now)
        if flush.fences == nil, flush.round.isOver {
            let isDisputed =
                flush.isViewDisputed || replica.isPlacementDue || flush.round.ownership !== replica.ownership
            if !isDisputed || flush.timesOutAt <= now.instant {
                let fences = FlushFences(flushing: flush.space, upTo: replica.clock.stamp(at: now.wall))
                _ = raise(fences, for: flush.name, at: now)
                flush.fences = fences
            }
            if flush.fences != nil || isOnTime {
                flush.isViewDisputed = false
                flush.round = roundOfEverybody()
                ask(&flush, key, isOverdue: false, over: &rpc, at: now)
            }
        }
        flushes[key] = flush
        guard flush.fences != nil && flush.round.isOver || flush.endsAt <= now.instant else { return }
        var result = Result<ClusterQueryResults, OperationFailure>.success(ClusterQueryResults())
        if !flush.round.isOver || flush.fences == nil {
            result = .failure(
                .timedOut(
                    answered: 0, required: 1, silent: flush.round.ownership.nodes(flush.round.waitingNodes)))
        } else if flush.isClockRefused {
            result = .failure(.clockTooFarAhead)
        }
        flush.round.giveUp(over: &rpc)
        flushes.remove(key)
        rpc.effects.completedQueries.append(CompletedQuery(clusterQuery: flush.id, result: result))
    }

    private func ask(
        _ flush: inout Flush, _ key: Key, isOverdue: Bool, over rpc: inout PeerRPC, at now: Moment
    ) {
        let (name, fences, ownership) = (flush.name, flush.fences, flush.round.ownership)
        flush.round.advance(isOverdue: isOverdue, over: &rpc, at: now) { node, rpc in
            let request = rpc.ask(
                ownership.addresses[Int(node)], kind: DataKind.flush, purpose: .flush(key, node: node),
                at: now
            ) { writer in
                writer.write(name.packed)
                writer.write(UInt8(fences == nil ? 0 : 1))
                if let fences { writer.write(fences) }
            }
            return request.map { [$0] }
        }
    }

    private func roundOfEverybody() -> PeerRound {
        let ownership = replica.ownership
        return PeerRound(asking: PlantedDefect.localFlush.isPlanted ? [] : ownership.others, in: ownership)
    }

    private func hold(for name: HybridTimestamp, at now: Moment) {
        replica.primaryState.hold(
            for: name, until: now.instant + configuration.failoverTimeout * 3 / 2, at: now.instant)
        // Wait for running changes, so that they have their timestamps before the clock is read.
        replica.store.waitForWriters()
    }

    private func raise(_ fences: FlushFences, for name: HybridTimestamp, at now: Moment) -> Bool {
        defer { replica.primaryState.hold(for: name, until: now.instant, at: now.instant) }
        return replica.raise(fences, at: now.wall)
    }

    /// A fingerprint that is equal at members that agree on the membership, even while one of them is leaving.
    private static func view(of ownership: Ownership) -> UInt64 { ownership.ordering.fingerprint }
}

/// What a member answers to either step of a flush.
struct FlushAnswer: Hashable, Sendable {
    let isClockAcceptable: Bool
    /// The fingerprint of the placement that determines the member's primaries; zero while a new placement is due.
    let view: UInt64
}

extension WireWriter {
    mutating func write(_ answer: FlushAnswer) {
        write(UInt8(answer.isClockAcceptable ? 1 : 0))
        write(answer.view)
    }
}

extension WireReader {
    @_lifetime(self: copy self)
    mutating func readFlushAnswer() throws(WireError) -> FlushAnswer {
        FlushAnswer(isClockAcceptable: try readUInt8() == 1, view: try readUInt64())
    }
}
