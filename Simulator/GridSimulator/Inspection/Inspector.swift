import GridCollections
import GridConfiguration
import GridDeterminism
import GridIdentity
import GridLink
import GridMembership
import GridNode
import GridPlacement
import GridReplication
import GridSimulatedCluster
import GridStore
import GridVersioning

/// The omniscient observer: gathers what the checkers need to know and collects what they find.
final class Inspector {
    private(set) var violations: [Violation] = []
    private(set) var coverage = RuleCoverage()
    private(set) var isSettling = false
    private(set) var settlingBeganAt = Instant.zero
    /// When, while settling, the cluster was first found to agree for good.
    private(set) var convergedAt: Instant?
    /// All lives of all members in the order of their starts.
    private(set) var lives: [MemberLife] = []
    var survival: SurvivalChecker
    var carriage = CarriageChecker()
    var recency: RecencyChecker
    /// The same for writes of concern `all` alone, which also end near copies.
    var recencyOfAll: RecencyChecker
    var staleness: StalenessChecker
    var returns: ReturnChecker
    var splits = SplitWatch()
    var contacts = ContactLog()
    private var nearCopies = NearCopyChecker()
    /// The writes of members that nobody knew of yet: for their sake nobody kept a deletion.
    private var writesOfStrangers: Set<Version> = []
    /// The copies that were seen last.
    var sightings: CopyTable<Sighting>
    let convergence = ConvergenceChecker()
    let deadlines: DeadlineChecker
    var repairs: RepairChecker
    var hasCheckedOutboxes = false
    /// In how many of the inspections, which are a second apart, members were kept from each other.
    var dividedSecondCount = 0
    let keyCount: Int
    /// The keys of all clients and their slots; those from ``keyCount`` on are left to the model.
    let keys: [(bytes: [UInt8], slot: KeySlot)]
    private var inspectionCount = 0
    private(set) var epochOfLatestInspection = -1
    private(set) var hasStableViews = false

    init(_ scenario: Scenario, keys: [[UInt8]]) {
        keyCount = scenario.workload.keyCount
        self.keys = keys.map { ($0, KeySlot(of: $0.span)) }
        survival = SurvivalChecker(keyCount: keyCount)
        recency = RecencyChecker(keyCount: keyCount)
        recencyOfAll = recency
        staleness = StalenessChecker(keyCount: keyCount)
        returns = ReturnChecker(keyCount: keyCount)
        sightings = CopyTable(keyCount: keyCount, memberCount: scenario.nodeCount)
        let plane = scenario.dataPlane
        repairs = RepairChecker(
            interval: NodeConfiguration.standardCheckInterval, comparesCopies: scenario.comparesCopies)
        deadlines = DeadlineChecker(readTimeout: plane.readTimeout, writeTimeout: plane.writeTimeout)
    }

    var hasFailed: Bool { !violations.isEmpty }

    /// Counts a case that a rule has checked; `details` says what is wrong with it.
    func report(_ rule: Violation.Rule, _ details: String?, in world: World) {
        coverage[rule, isHealthy: world.model.windows.isHealthy(since: world.now)].checked += 1
        guard let details, violations.count < MemberInvariants.maximumViolationCount else { return }
        violations.append(Violation(rule: rule, time: world.now, details: details))
    }

    /// Counts a case that a rule lets pass for a reason that the contract gives.
    func excuse(_ rule: Violation.Rule, in world: World) {
        coverage[rule, isHealthy: world.model.windows.isHealthy(since: world.now)].excused += 1
    }

    func report(_ verdict: Verdict, about subject: @autoclosure () -> String, in world: World) {
        switch verdict.outcome {
        case .held: report(verdict.rule, nil, in: world)
        case .excused: excuse(verdict.rule, in: world)
        case .violated(let details): report(verdict.rule, "\(subject()): \(details)", in: world)
        }
    }

    /// From now on everything has to become right in the core.
    func beginSettling(in world: World) {
        isSettling = true
        settlingBeganAt = world.now
        repairs.observe(agreedPlacement: nil, at: world.now)
        guard world.cluster.core.count < world.members.count else { return }
        for key in 0..<keyCount {
            let holdings = holdings(of: key, in: world, withContents: false)
            let outside = holdings.filter { !world.members[$0.member].isInCore }
            returns.lose(
                key, outside.compactMap(\.version).max(),
                leaving: holdings.filter { world.members[$0.member].isInCore })
        }
    }

    // MARK: Operations

    /// What is true of the whole cluster as an operation begins.
    func context(of operation: OperationRecord, in world: World) -> OperationContext {
        var context = OperationContext()
        context.epochOfViews = world.cluster.epochOfViews
        guard operation.kind == .read else { return context }
        notePresence(for: operation, &context, in: world)
        noteBound(of: operation, &context, in: world)
        context.requiredVersion = requiredVersion(of: operation, in: world)
        return context
    }

    private func checkDeadline(of operation: OperationRecord, in world: World) {
        let delay = world.processors?.timerDelay(for: operation, in: world) ?? .zero
        let finding = deadlines.check(operation, timerDelay: delay, at: world.now)
        report(.deadline, finding, in: world)
    }

    /// A client was told the answer.
    func answered(_ operation: OperationRecord, in world: World) {
        checkDeadline(of: operation, in: world)
        switch operation.answer {
        case .found(let entry):
            checkFound(entry, by: operation, in: world)
            checkPresence(for: operation, in: world)
        case .missing:
            checkPresence(for: operation, in: world)
        case .updated(let result):
            if let previous = result.previous {
                report(.value, check(previous, key: operation.key, world), in: world)
            }
            if let version = result.version {
                if world.members[operation.member].life?.hasMetOthers ?? true {
                    staleness.acknowledge(version, of: operation.key)
                } else {
                    writesOfStrangers.insert(version)
                }
                if operation.kind == .delete,
                    world.members[operation.member].life?.isAmongMost(of: world) ?? false
                {
                    returns.acknowledge(deletion: version, of: operation.key)
                }
                acknowledge(operation, as: version, in: world)
            }
        case .decided, .failed, nil:
            break
        }
    }

    private func check(_ entry: FoundEntry, key: Int, _ world: World) -> String? {
        ValueChecker().check(entry.value, readUnder: key, in: world.history.operations)
    }

    private func checkFound(_ entry: FoundEntry, by operation: OperationRecord, in world: World) {
        report(.value, check(entry, key: operation.key, world), in: world)
        let wall = world.members[operation.member].wall(at: world.now)
        report(.expiry, ExpiryChecker().check(entry, key: operation.key, servedAt: wall), in: world)
        checkBound(of: entry, readBy: operation, in: world)
        checkProvenance(of: entry.version, named: ValueContent(naming: entry.value), in: world)
        if case .read(_, _, let floor?) = operation.request {
            let finding =
                "key-\(operation.key) was read at \(entry.version), but the read required at least \(floor)"
            report(.token, entry.version < floor ? finding : nil, in: world)
        }
        guard let required = operation.context.requiredVersion,
            operation.context.epochOfViews == world.cluster.epochOfViews
        else { return }
        let finding = recency.check(entry, key: operation.key, required: required)
        if finding != nil, hasAnybodyEvicted(required, of: operation.key, in: world) {
            return excuse(.recency, in: world)
        }
        report(.recency, finding, in: world)
    }

    /// Remembers what an acknowledgement promises.
    private func acknowledge(_ operation: OperationRecord, as version: Version, in world: World) {
        guard case .update(_, let concern) = operation.request else { return }
        let holdings = holdings(of: operation.key, in: world, withContents: false)
        let write = SurvivalChecker.AcknowledgedWrite(
            operation: operation.number, key: operation.key,
            floor: HybridTimestamp(packed: version.timestamp.packed - 1), version: version, holders: [])
        let holders = lives(holding: write, among: holdings, in: world)
        if concern == .local, let life = world.members[operation.member].life, let index = index(of: life),
            !holders.contains(index), version.origin == OriginTag(of: life.id)
        {
            // The node that has stamped it does not hold it, but it carries it until the owners do.
            carriage.carry(write, by: index)
        }
        survival.acknowledge(write.held(by: holders))
        world.observer.acknowledged(write, by: operation, in: world)
        noteCopies(of: write, by: operation, concern, among: holdings, in: world)
    }

    /// The process of a member is about to end: what it holds of carried writes may end with it.
    func willEndLife(of member: Int, in world: World) {
        noteArrivals(in: world)
        let isTogether = isTogether(world)
        for key in 0..<keyCount {
            let holdings = holdings(of: key, in: world, withContents: false)
            noteOwners(of: key, among: holdings, isTogether: isTogether, in: world)
            let others = holdings.filter { $0.member != member }
            returns.lose(key, holdings.first { $0.member == member }?.version, leaving: others)
            staleness.loseMember(holding: key, leaving: others)
        }
        excuseForgottenDeletions(without: member, in: world)
        loseUnheardDeletions(with: member, in: world)
    }

    /// Looks which of the writes that somebody carried have come to somebody who holds them.
    func noteArrivals(in world: World) {
        noteStores(of: world)
        for write in carriage.takeArrived(holders: { holders(of: $0, in: world) }) {
            survival.acknowledge(write)
        }
    }

    /// The lives that hold a write now, or something newer, or did and dropped it for lack of room.
    private func holders(of write: SurvivalChecker.AcknowledgedWrite, in world: World) -> [Int] {
        let holdings = holdings(of: write.key, in: world, withContents: false)
        return lives(holding: write, among: holdings, in: world) + lives(thatEvicted: write, in: world)
    }

    private func lives(
        holding write: SurvivalChecker.AcknowledgedWrite, among holdings: [Holding], in world: World
    ) -> [Int] {
        holdings.filter { write.isCovered(by: $0.version) }.compactMap { holding in
            world.members[holding.member].life.flatMap { index(of: $0) }
        }
    }

    func began(_ life: MemberLife) {
        // It has the past of whomever it meets first.
        life.hasBeenApart = lives.contains(where: \.hasBeenApart)
        lives.append(life)
    }

    func index(of life: MemberLife) -> Int? { lives.lastIndex { $0 === life } }

    // MARK: Views

    func views(in world: World) -> [AgreementChecker.View] {
        world.cluster.core.map { life in
            let table = life.replica.ownership.table
            return AgreementChecker.View(
                member: life.member, viewHash: life.viewHash, placementFingerprint: table.fingerprint,
                placedCount: table.members.count, ownedSlotCount: life.replica.slots.ownedCount,
                syncedSlotCount: life.replica.slots.syncedCount)
        }
    }

    // MARK: Looking at everything

    /// Looks at all members, and at a part of the keys.
    func observe(_ world: World) {
        inspectionCount += 1
        noteStability(of: world)
        noteDivision(of: world)
        splits.look(at: world)
        noteArrivals(in: world)
        for case let life? in world.members.map(\.life) { noteSide(of: life, in: world) }
        world.cluster.invariants.inspect(world.cluster)
        for finding in nearCopies.check(keys, in: world) { report(.nearCopy, finding, in: world) }
        let views = views(in: world)
        let isAgreed = AgreementChecker().check(views) == nil
        repairs.observe(
            agreedPlacement: isAgreed ? views.first?.placementFingerprint ?? 0 : nil, at: world.now)
        for number in world.history.pending { checkDeadline(of: world.history[number], in: world) }
        let isTogether = isTogether(world)
        for key in stride(from: inspectionCount % 8, to: keyCount, by: 8) {
            let holdings = holdings(of: key, in: world, withContents: false)
            noteOwners(of: key, among: holdings, isTogether: isTogether, in: world)
            forgetDeletions(of: key, in: world)
            checkMonotony(of: key, in: world)
            checkProvenance(of: key, in: world)
            if repairs.isDue(at: world.now) { checkReturn(of: key, among: holdings, in: world) }
        }
        if isSettling, convergedAt == nil || inspectionCount % 8 == 0 {
            let hasConverged = hasConverged(world)
            if !hasConverged { convergedAt = nil } else if convergedAt == nil { convergedAt = world.now }
        }
        if isSettling { observeRepairs(world) }
    }

    private func noteStability(of world: World) {
        if epochOfLatestInspection == world.cluster.epochOfViews { return }
        epochOfLatestInspection = world.cluster.epochOfViews
        let tables = world.members.compactMap { $0.life?.replica.ownership.table.fingerprint }
        // Messages between threads take microseconds, so what was published before the last inspection is known.
        hasStableViews = tables.allSatisfy { $0 == tables.first }
    }

    /// Checks that whoever held an acknowledged write still does.
    func checkMonotony(of key: Int, in world: World) {
        let (bytes, slot) = keys[key]
        let finding = survival.checkHolders(
            of: key,
            versionOf: { index in
                guard !lives[index].isOver else { return nil }
                return .some(lives[index].replica.store.metadata(forKey: bytes.span, in: slot)?.version)
            },
            isExcused: { write, index, held in
                let isExcused =
                    mayHaveEvicted(write.stamp, of: key, lives[index])
                    || held.map(writesOfStrangers.contains) ?? true
                        && mayBeGone(write, in: world)
                if isExcused { excuse(.monotony, in: world) }
                return isExcused
            })
        report(.monotony, finding, in: world)
    }
}
