import GridDeterminism
import GridIdentity

/// Runs this node's probes: chooses their targets, timeouts and helpers.
struct Prober {
    /// The maximum number of concurrent probes; requests for further ones are ignored.
    private static let maximumProbeCount = 16
    private static let measuringInterval = Duration.milliseconds(10)

    private var rotation = ProbeRotation()
    private var probes: [Probe] = []
    /// How fast members answer in general.
    private var roundTrip = RoundTripEstimate()
    private var nextTurnAt = Instant.distantFuture
    /// The places of members in other zones whose round trip is unknown, and when the next of them is probed.
    private var unmeasured: [Int] = []
    private var nextMeasuringAt = Instant.distantFuture
    /// The latest measured round trip to a member, until `Membership.takeMeasurement()` takes it.
    var measurement: (member: NodeID, roundTrip: Duration)?

    var deadline: Instant { probes.reduce(min(nextTurnAt, nextMeasuringAt)) { min($0, $1.deadline) } }

    var isIdle: Bool { probes.isEmpty }

    mutating func start(_ context: inout MembershipContext) {
        nextTurnAt = context.now + context.random.duration(in: .zero...context.configuration.probeInterval)
    }

    mutating func stop() {
        (probes, unmeasured) = ([], [])
        (nextTurnAt, nextMeasuringAt) = (.distantFuture, .distantFuture)
    }

    /// Keeps the rotation and the probes in step with what is now believed about the member at `place`.
    mutating func memberChanged(at place: Int, from previous: Member?, _ context: inout MembershipContext) {
        let member = context.table[place].member
        let wasLive = previous?.state.isLive ?? false
        if wasLive, !member.state.isLive {
            rotation.remove(place)
            unmeasured.removeAll { $0 == place }
        }
        if !wasLive, member.state.isLive { rotation.insert(place, using: &context.random) }
        // A refutation proves that the member receives and sends, so a pending probe of it is unnecessary.
        let hasContradicted = previous?.state == .suspect && member.state == .alive
        if previous?.id != member.id || !member.state.isLive || hasContradicted {
            probes.removeAll { $0.place == place }
        }
        if !wasLive, member.state == .alive { measure(place, &context) }
    }

    /// Schedules an early probe of a member in another zone whose round trip is unknown, because requests are routed by round trip.
    private mutating func measure(_ place: Int, _ context: inout MembershipContext) {
        guard !unmeasured.contains(place), nextTurnAt != .distantFuture,
            context.table[place].roundTrip.path == nil,
            !context.table[place].member.zone.hasSameBytes(as: context.local.zone)
        else { return }
        unmeasured.append(place)
        nextMeasuringAt = min(nextMeasuringAt, context.now + Self.measuringInterval)
    }

    /// Extends the deadlines of all probes, because this node has stalled.
    mutating func postpone(by duration: Duration) {
        for index in probes.indices { probes[index].postpone(by: duration) }
    }

    // MARK: Asking

    /// Probes the next member in turn, if it is time.
    mutating func takeTurn(isHeldDown: Bool, _ context: inout MembershipContext) {
        if context.now >= nextMeasuringAt {
            if probes.count < Self.maximumProbeCount / 2, let place = unmeasured.popLast() {
                probe(place, &context)
            }
            nextMeasuringAt = unmeasured.isEmpty ? .distantFuture : context.now + Self.measuringInterval
        }
        guard context.now >= nextTurnAt else { return }
        // A held-down node does not slow its probes, because it needs them to prove that it is healthy.
        let interval = context.configuration.probeInterval * (isHeldDown ? 1 : context.health.multiplier)
        // Turns that were missed are not made up for.
        nextTurnAt = (nextTurnAt + interval > context.now ? nextTurnAt : context.now) + interval
        if let place = rotation.next(using: &context.random) { probe(place, &context) }
    }

    /// Probes the member at `place` unless that is being done already.
    mutating func probe(_ place: Int, _ context: inout MembershipContext) {
        guard probes.count < Self.maximumProbeCount, !probes.contains(where: { $0.place == place })
        else { return }
        // A member that has not answered yet is taken to be as fast as the others.
        let (own, multiplier) = (context.table[place].roundTrip, context.health.multiplier)
        let probe = Probe(
            of: context.table[place].member.id, at: place, sequence: context.takeSequence(), now: context.now,
            directTimeout: context.configuration.directTimeout(for: own.isKnown ? own : roundTrip)
                * multiplier,
            wholeTimeout: context.configuration.failureTimeout * multiplier)
        probes.append(probe)
        context.statistics.probeCount += 1
        ping(for: probe, &context)
    }

    /// Probes the member at `place`; if too many probes are pending, only pings it, so that it is asked in any case.
    mutating func probeOrPing(_ place: Int, _ context: inout MembershipContext) {
        probe(place, &context)
        guard !probes.contains(where: { $0.place == place }) else { return }
        context.send(.ping(sequence: context.takeSequence()), toMemberAt: place)
    }

    /// Probes the member at `place`, or asks helpers at once if a probe is pending, because its ping was lost with the connection.
    mutating func lostConnection(to place: Int, _ context: inout MembershipContext) {
        guard let index = probes.firstIndex(where: { $0.place == place }) else {
            return probe(place, &context)
        }
        probes[index].wasRefused(at: context.now)
    }

    /// Probes some members at once, in turn, because a probe failed: others may have failed, too.
    ///
    /// So the failure of many is found in a few rounds and not in as many as there are members.
    mutating func lookAround(_ count: Int, _ context: inout MembershipContext) {
        for _ in 0..<count {
            guard let place = rotation.next(using: &context.random) else { return }
            if context.table[place].member.state == .alive { probe(place, &context) }
        }
    }

    /// Asks helpers for each probe whose direct phase has timed out; removes and returns the probes that have failed.
    mutating func takeFailed(_ context: inout MembershipContext) -> [Probe] {
        var failed: [Probe] = []
        for index in probes.indices {
            switch probes[index].reachedDeadline(at: context.now) {
            case .none: break
            case .askOthers: askOthers(forProbeAt: index, &context)
            case .fail: failed.append(probes[index])
            }
        }
        for probe in failed { probes.removeAll { $0.sequence == probe.sequence } }
        return failed
    }

    /// The places of the randomly chosen recipients of one gossip round.
    func listeners(_ context: inout MembershipContext) -> [Int] {
        rotation.sample(context.configuration.gossipFanout, using: &context.random)
    }

    /// Chooses helpers for probing the member at `place`: at random, or, if this node is unhealthy or has drawn a suspect, among
    /// the unsuspected members, preferring those that it has heard from lately.
    func helpers(besides place: Int, _ context: inout MembershipContext) -> [Int] {
        let (table, count) = (context.table, context.configuration.indirectProbeCount)
        let drawn = rotation.sample(count, excluding: place, using: &context.random)
        guard context.configuration.isLifeguardEnabled,
            context.health.score > 0 || drawn.contains(where: { table[$0].member.state == .suspect })
        else { return drawn }
        let unsuspected = table.places.filter {
            $0 != place && $0 != MemberTable.localPlace && table[$0].member.state == .alive
        }
        let heard = unsuspected.filter {
            context.now.elapsed(since: table[$0].heardAt) <= context.configuration.probeInterval * 2
        }
        var best = heard.isEmpty ? unsuspected : heard
        guard !best.isEmpty else { return drawn }
        context.random.shuffle(&best)
        return Array(best.prefix(count))
    }

    private mutating func askOthers(forProbeAt index: Int, _ context: inout MembershipContext) {
        let probe = probes[index]
        let target = context.table[probe.place]
        let helpers = helpers(besides: probe.place, &context)
        guard !helpers.isEmpty else { return }
        context.statistics.indirectProbeCount += 1
        probes[index].asked(helpers.count)
        let content = MembershipMessage.Content.pingRequest(
            sequence: probe.sequence, target: target.member.id, address: target.member.address,
            nackTimeout: probe.nackTimeout)
        for helper in helpers { context.send(content, toMemberAt: helper) }
        guard context.configuration.isLifeguardEnabled, !target.isRefusing(at: context.now) else { return }
        // The first ping may simply have been lost.
        ping(for: probe, &context)
    }

    private func ping(for probe: Probe, _ context: inout MembershipContext) {
        context.table.update(probe.place) { [now = context.now] in
            $0.roundTrip.sentPing(probe.sequence, at: now)
        }
        context.send(.ping(sequence: probe.sequence), toMemberAt: probe.place)
    }

    // MARK: Answers

    /// The place of the member that the probe with this number is about.
    func place(probedWith sequence: UInt32) -> Int? { probes.first { $0.sequence == sequence }?.place }

    /// Whether the member at `place` has not answered, and others are trying.
    func isAskingOthers(about place: Int) -> Bool { probes.contains { $0.place == place && !$0.isDirect } }

    /// Handles an answer from `answerer`, which is at `place`; ends the matching probe and returns whether there was one.
    ///
    /// A late answer only updates the round trip estimate. An answer from another node at the same address does not end the probe.
    mutating func receivedAnswer(
        from answerer: NodeID, at place: Int?, to sequence: UInt32, _ context: inout MembershipContext
    ) -> Bool {
        if let place, context.table[place].member.id == answerer {
            let (limit, now) = (context.configuration.failureTimeout * context.health.multiplier, context.now)
            let elapsed = context.table.update(place) {
                $0.roundTrip.answered(sequence, within: limit, at: now)
            }
            if let elapsed { roundTrip.add(elapsed) }
            measurement = context.table[place].roundTrip.path.map { (answerer, $0) }
        }
        guard let index = probes.firstIndex(where: { $0.sequence == sequence && $0.target == answerer })
        else { return false }
        let probe = probes.remove(at: index)
        context.health.improve()
        if context.table[probe.place].roundTrip.isKnown { measure(probe.place, &context) }
        return true
    }

    /// Ends a probe successfully, because a helper has reached the target.
    mutating func receivedRelayedAnswer(to sequence: UInt32, _ context: inout MembershipContext) {
        guard let index = indirectProbe(sequence) else { return }
        probes.remove(at: index)
        context.health.improve()
    }

    /// Records a helper's negative acknowledgement.
    mutating func receivedSilence(from helper: Int, sequence: UInt32, wasRefused: Bool, at now: Instant) {
        guard let index = indirectProbe(sequence) else { return }
        probes[index].heardOfSilence(from: helper, wasRefused: wasRefused, at: now)
    }

    private func indirectProbe(_ sequence: UInt32) -> Int? {
        probes.firstIndex { $0.sequence == sequence && !$0.isDirect }
    }

    func checkInvariants(against table: MemberTable) {
        precondition(rotation.count == table.livePeerCount, "the rotation is not the other live members")
        for place in table.places where table[place].member.state.isLive {
            precondition(
                rotation.contains(place) == (place != MemberTable.localPlace),
                "\(table[place].member) is never probed")
        }
        precondition(probes.count <= Self.maximumProbeCount, "\(probes.count) probes are too many")
    }
}
