import GridConfiguration
import GridDeterminism
import GridNode
import GridReplication
import GridSimulatedCluster

/// A scenario that a seed chooses: the shape of the cluster, its network, its clients, and which kinds of faults there
/// are at all.
///
/// A run with every feature at once hides what one of them would show alone: a fault that restarts members heals what
/// another one broke. So each feature is left out of about half of the scenarios. Most clusters are small, because most
/// failures need no more than three nodes. Two scenarios in five are healthy; see `HealthyScenario`.
///
/// Sources: Groce, Zhang, Eide, Chen, Regehr, "Swarm Testing" (ISSTA 2012); Yuan et al., "Simple Testing Can Prevent
/// Most Critical Failures" (OSDI 2014).
extension Scenario {
    /// The name by which a person asks for a scenario chosen by the seed.
    package static let randomName = "random"

    /// The scenario that `seed` chooses.
    ///
    /// `hasLimits`: whether some scenarios have limits so small that they are met.
    package static func random(seed: UInt64, hasLimits: Bool = true) -> Scenario {
        let random = KeyedRandom(seed: seed)
        var kind = random.stream(.scenario, 8)
        guard kind.next(below: 5) >= 2 else {
            var scenario = HealthyScenario(random.stream(.scenario, 9), hasLimits: hasLimits).scenario
            if kind.next(below: 2) == 0 { HeavyCollections.add(to: &scenario, random.stream(.scenario, 11)) }
            return scenario
        }
        var shape = random.stream(.scenario, 0)
        var scenario = Scenario(name: randomName)
        scenario.summary = "Everything chosen by the seed."
        scenario.nodeCount = nodeCount(&shape)
        scenario.replicaCount = 1 + shape.next(below: min(5, scenario.nodeCount))
        scenario.virtualNodeCount = [16, 64, 256][shape.next(below: 3)]
        scenario.planeCount = 1 + shape.next(below: 3)
        if shape.next(below: 3) == 0 { scenario.zones = ["north", "south", "west"] }
        scenario.startInterval = shape.duration(in: .zero ... .milliseconds(500))
        scenario.clockSpread = shape.duration(in: .zero ... .milliseconds(200))
        if shape.next(below: 3) == 0 { scenario.outboxKeyCount = 1 + shape.next(below: 20) }
        scenario.network = .random(random.stream(.scenario, 1))
        scenario.workload = workload(random.stream(.scenario, 2))
        scenario.randomFaults = faults(random.stream(.scenario, 3))
        scenario.healing = shape.next(below: 2) == 0 ? .everybody : .core
        if shape.next(below: 2) == 0 { relyOnOutboxes(&scenario) }
        scenario.duration = .seconds(60)
        scenario.settleTime = .seconds(90)
        if hasLimits { scenario.chooseLimits(random.stream(.scenario, 4)) }
        var bounds = random.stream(.scenario, 5)
        // The questions of such reads would find what outboxes forget.
        if scenario.comparesCopies, bounds.next(below: 2) == 0 {
            scenario.workload.boundedPercentage = 1 + bounds.next(below: 60)
        }
        var tokens = random.stream(.scenario, 6)
        if scenario.comparesCopies, tokens.next(below: 2) == 0 {
            scenario.workload.tokenPercentage = 1 + tokens.next(below: 60)
        }
        scenario.configuration.member.readsFromPrimary = kind.next(below: 6) == 0
        if kind.next(below: 7) == 0 {
            if hasLimits { scenario.outlastTombstones(random.stream(.scenario, 7)) }
        } else if kind.next(below: 3) == 0 {
            scenario.healEarly()
        } else if kind.next(below: 40) == 0, hasLimits {
            scenario.crowdTombstones(random.stream(.scenario, 10))
            return scenario
        }
        DistantZones.add(to: &scenario, random.stream(.scenario, 12))
        return scenario
    }

    /// Ends the faults early on a good network, so that the model judges a cluster that has healed.
    private mutating func healEarly() {
        randomFaults?.end = .seconds(20)
        network.lossPartsPerMillion = 0
        network.corruptionPartsPerMillion = 0
        network.reorderingPartsPerMillion = 0
        network.meanDelay = min(network.meanDelay, .milliseconds(5))
        var sequences = Sequences()
        sequences.pause = .milliseconds(400)
        sequences.flushInterval = .seconds(10)
        sequences.listingInterval = .seconds(10)
        sequences.pipelineClientCount = 2
        workload.sequences = sequences
    }

    /// Three to five nodes in seven of ten scenarios, six to sixteen in the others.
    private static func nodeCount(_ chance: inout RandomStream) -> Int {
        chance.next(below: 10) < 7 ? 3 + chance.next(below: 3) : 6 + chance.next(below: 11)
    }

    private static func workload(_ stream: RandomStream) -> Workload {
        var chance = stream
        var workload = Workload()
        workload.failsOver = chance.next(below: 2) == 0
        workload.clientCount = 1 + chance.next(below: 8)
        workload.operationsPerSecond = 20 + chance.next(below: 300)
        workload.keyCount = 1 + chance.next(below: 300)
        workload.writePercentage = 5 + chance.next(below: 60)
        workload.deletePercentage = chance.next(below: 2) * chance.next(below: 20)
        workload.conditionalPercentage = chance.next(below: 2) * chance.next(below: 15)
        workload.expiringPercentage = chance.next(below: 2) * chance.next(below: 60)
        let timeToLive = chance.duration(in: .milliseconds(100) ... .seconds(60))
        workload.timeToLive = timeToLive...timeToLive
        workload.valueSizes = ValueSizes(1...(1 << chance.next(below: 15)))
        workload.embeddedPercentage = chance.next(below: 2) * chance.next(below: 101)
        if chance.next(below: 2) == 0 {
            workload.writeConcern = WriteConcern.allCases[chance.next(below: WriteConcern.allCases.count)]
        }
        if chance.next(below: 2) == 0 {
            workload.readLevel = ReadLevel.allCases[chance.next(below: ReadLevel.allCases.count)]
        }
        return workload
    }

    /// Does without comparisons of copies, and without what only they can mend.
    ///
    /// That is when somebody takes away what he has not passed on. The outboxes are small, so that more is expected of them
    /// than they can remember key by key.
    private static func relyOnOutboxes(_ scenario: inout Scenario) {
        scenario.outboxKeyCount = scenario.outboxKeyCount ?? 5
        scenario.randomFaults?.kinds.removeAll { $0 == .crash || $0 == .leave }
        scenario.healing = .everybody
        scenario.comparesCopies = false
    }

    /// About half of all kinds of faults, rare or frequent; none in one of ten scenarios.
    private static func faults(_ stream: RandomStream) -> RandomFaults? {
        var chance = stream
        guard chance.next(below: 10) > 0 else { return nil }
        var faults = RandomFaults()
        faults.interval = chance.duration(in: .seconds(2) ... .seconds(15))
        faults.kinds = RandomFaults.Kind.allCases.filter { _ in chance.next(below: 2) == 0 }
        faults.maximumClockStep = chance.duration(in: .zero ... .milliseconds(300))
        if chance.next(below: 3) == 0 { faults.maximumClockStep *= 10 }
        faults.allowSuspends()
        return faults
    }
}

extension NetworkConditions {
    fileprivate static func random(_ stream: RandomStream) -> NetworkConditions {
        var chance = stream
        var network = NetworkConditions()
        network.minimumDelay = chance.duration(in: .microseconds(50) ... .milliseconds(5))
        network.meanDelay = network.minimumDelay + chance.duration(in: .zero ... .milliseconds(20))
        if chance.next(below: 2) == 0 { network.lossPartsPerMillion = chance.next(below: 20_000) }
        if chance.next(below: 4) == 0 { network.corruptionPartsPerMillion = chance.next(below: 500) }
        if chance.next(below: 3) == 0 {
            network.maximumDatagramByteCount = 200 + chance.next(below: 1_300)
            network.duplicationPartsPerMillion = chance.next(below: 2) * chance.next(below: 200_000)
        }
        if chance.next(below: 4) == 0 { network.reorderingPartsPerMillion = chance.next(below: 100_000) }
        return network
    }
}
