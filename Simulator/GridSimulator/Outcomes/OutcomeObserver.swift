import GridDeterminism
import GridIdentity
import GridMembership
import GridNode
import GridReplication
import GridSimulatedCluster
import GridStore
import GridVersioning

/// Watches a run and measures what it comes to.
final class OutcomeObserver {
    private var reads: ReadMeter
    private var readAnswers = Share()
    private var changeAnswers = Share()
    private var lags = LagMeter()
    private var deaths: DeathMeter
    private var losses: LossMeter
    private var movedSlotCount = 0
    private var warmUp: WarmUp
    private var crossings: CrossingMeter
    private(set) var outcomes = Outcomes()

    /// `timeline`: all that goes wrong, the faults included that the seed chose.
    init(_ scenario: Scenario, timeline: [TimedFault]) {
        reads = ReadMeter(
            keyCount: scenario.workload.keyCount, faults: timeline.troubledTime(until: scenario.duration))
        deaths = DeathMeter(memberCount: scenario.nodeCount)
        losses = LossMeter(keyCount: scenario.workload.keyCount)
        warmUp = WarmUp(scenario, firstFaultAt: timeline.first?.at)
        crossings = CrossingMeter(scenario)
    }

    func observe(_ world: World) { warmUp.observe(world) }

    /// A client was told the answer.
    func answered(_ operation: OperationRecord, in world: World) {
        guard let answer = operation.answer else { return }
        let hasFailed = if case .failed = answer { true } else { false }
        guard !warmUp.count(hasSucceeded: !hasFailed, begunAt: operation.begunAt) else { return }
        if world.model.windows.isHealthy(since: operation.begunAt) {
            crossings.answered(operation, at: world.now)
        }
        guard operation.kind == .read else { return changeAnswers.add(!hasFailed) }
        readAnswers.add(!hasFailed)
        let finding: ReadMeter.Finding =
            switch answer {
            case .found: .value
            case .missing: .nothing
            case .updated, .decided, .failed: .failure
            }
        reads.read(operation.key, begunAt: operation.begunAt, finding)
    }

    var hasServedAny: Bool { warmUp.answers.count + readAnswers.count + changeAnswers.count > 0 }

    /// A change was acknowledged that had an effect.
    func acknowledged(
        _ write: SurvivalChecker.AcknowledgedWrite, by operation: OperationRecord, in world: World
    ) {
        guard operation.newValue != nil else { return }
        reads.wrote(operation.key, at: world.now)
        losses.acknowledged(write)
        guard operation.kind == .write, let number = lags.follow(write, at: world.now) else { return }
        look(at: number, in: world)
    }

    func memberChanged(_ change: MemberChange, seenBy observer: Int, in world: World) {
        guard case .died(let member, _) = change else { return }
        let isRunning = world.members.contains { $0.life?.id == member.id }
        deaths.died(member.id, isRunning: isRunning, seenBy: observer)
    }

    /// A member owns slots that it did not own before.
    func gained(slotCount: Int) { movedSlotCount += slotCount }

    /// Looks who holds a write that is followed, and does so again later if need be.
    func look(at number: Int, in world: World) {
        guard let sample = lags.sample(number) else { return }
        if world.history[sample.write.operation].hasExpired(at: world.latestWall) {
            return lags.forget(number)
        }
        let (key, slot) = world.inspector.keys[sample.write.key]
        var (owners, holders): ([Int], [Int]) = ([], [])
        for member in world.members {
            guard let life = member.life, life.replica.owns(slot) else { continue }
            owners.append(member.index)
            let held = life.replica.store.metadata(forKey: key.span, in: slot)?.version
            if sample.write.isCovered(by: held) { holders.append(member.index) }
        }
        if let next = lags.look(at: number, owners: owners, holders: holders, now: world.now) {
            world.schedule(at: next) { $0.observer.look(at: number, in: $0) }
        }
    }

    /// The run is over: gathers the numbers.
    func finish(in world: World) {
        lags.finish(at: world.now)
        outcomes[.hitRatio] = reads.hits.partsPerMillion
        outcomes[.databaseLoad] = reads.loads.partsPerMillion
        outcomes[.faultHitRatio] = reads.faultHits.partsPerMillion
        outcomes[.faultDatabaseLoad] = reads.faultLoads.partsPerMillion
        outcomes[.readAvailability] = readAnswers.partsPerMillion
        outcomes[.writeAvailability] = changeAnswers.partsPerMillion
        outcomes[.medianLag] = lags.percentile(50)
        outcomes[.highLag] = lags.percentile(99)
        outcomes[.greatestLag] = lags.percentile(100)
        outcomes[.deaths] = deaths.deathCount
        outcomes[.falseDeaths] = deaths.falseDeathCount
        outcomes[.verdicts] = deaths.medianVerdictCount
        outcomes[.convergence] = world.inspector.convergedAt.map {
            Int($0.elapsed(since: world.inspector.settlingBeganAt).wholeNanoseconds)
        }
        outcomes[.repairs] = world.members.compactMap(\.life).reduce(0) {
            $0 + Int($1.replica.statistics.repairedEntryCount)
        }
        outcomes[.movedSlots] = movedSlotCount
        outcomes[.warmUp] = Int((warmUp.endedAt ?? world.now).nanoseconds)
        outcomes[.warmUpAvailability] = warmUp.answers.partsPerMillion
        let zones = world.scenario.memberZones
        if Set(zones).count > 1 {
            outcomes[.crossZoneBytes] = world.cluster.network.byteCount(between: zones)
        }
        outcomes[.crossZoneReads] = crossings.reads.partsPerMillion
        outcomes[.crossZoneWrites] = crossings.writes.partsPerMillion
        let horizon = world.latestWall + .seconds(1)
        outcomes[.lostKeys] = losses.lostKeyCount(
            operations: world.history.operations, isGone: { $0 <= horizon },
            versions: { key in world.versions(of: key) })
    }
}

extension World {
    /// What the wall clock says that is furthest ahead.
    fileprivate var latestWall: WallTime { members.map { $0.wall(at: now) }.max() ?? .maximum }

    /// What the living members hold of a key.
    fileprivate func versions(of key: Int) -> [Version] {
        let (bytes, slot) = inspector.keys[key]
        return members.compactMap { member in
            member.life?.replica.store.metadata(forKey: bytes.span, in: slot)?.version
        }
    }

    /// Compares what the run came to with what was expected.
    func judgeOutcomes() {
        observer.finish(in: self)
        guard !inspector.hasFailed else { return }
        let workload = scenario.workload
        let wantsRequests = workload.trace != nil || workload.clientCount > 0
        if wantsRequests, workload.selection == nil, !observer.hasServedAny {
            let finding =
                history.operations.isEmpty
                ? "no request was made" : "none of \(history.operations.count) requests succeeded"
            inspector.report(.expectation, "the run did nothing: \(finding)", in: self)
        }
        for failure in observer.outcomes.failures(of: scenario.expectations) {
            inspector.report(.expectation, failure, in: self)
        }
    }
}

extension OperationRecord {
    /// Whether the entry that the operation stored is past its time.
    fileprivate func hasExpired(at wall: WallTime) -> Bool {
        guard case .update(let update, _) = request, case .at(let deadline) = update.expiry else {
            return false
        }
        return deadline <= wall
    }
}
