import GridConfiguration
import GridDeterminism
import GridNode
import GridReplication
import GridSimulatedCluster
import GridStore

/// A random scenario in which the ordering contract applies: a good network, more nodes than copies, and clients that
/// change one key through several nodes in a row.
///
/// Full memory, clock offsets, a join and a graceful leave are each in about half of them.
struct HealthyScenario {
    /// When clients begin: the first processes have found each other by then.
    private static let beginning: Duration = .seconds(6)
    private static let largeValues = ValueSizes(4_096...(24 << 10))

    private(set) var scenario = Scenario(name: Scenario.randomName)
    private var chance: RandomStream

    /// `hasLimits`: whether memory may be full.
    init(_ chance: RandomStream, hasLimits: Bool) {
        self.chance = chance
        chooseCluster()
        chooseClients()
        if self.chance.next(below: 2) == 0, hasLimits { fillMemory() }
        if self.chance.next(below: 4) == 0 { silenceOneMember() } else { joinAndLeave() }
    }

    private mutating func chooseCluster() {
        scenario.summary = "A healthy cluster, chosen by the seed."
        scenario.nodeCount = 3 + chance.next(below: 4)
        scenario.replicaCount = min([1, 2, 2, 2, 3][chance.next(below: 5)], scenario.nodeCount - 1)
        scenario.virtualNodeCount = [16, 64][chance.next(below: 2)]
        scenario.planeCount = 1 + chance.next(below: 3)
        scenario.startInterval = chance.duration(in: .zero ... .milliseconds(100))
        scenario.clockSpread =
            chance.next(below: 2) == 0 ? .zero : chance.duration(in: .zero ... .milliseconds(480))
        scenario.network.minimumDelay = chance.duration(in: .microseconds(20) ... .milliseconds(1))
        scenario.network.meanDelay =
            scenario.network.minimumDelay + chance.duration(in: .zero ... .milliseconds(3))
        if chance.next(below: 3) == 0, scenario.network.meanDelay < .milliseconds(2) {
            scenario.network.reorderingPartsPerMillion = chance.next(below: 50_000)
        }
        if chance.next(below: 5) < 2 { scenario.configuration.member.nearCache.capacity = 64 }
        scenario.configuration.member.readsFromPrimary = chance.next(below: 4) == 0
        scenario.duration = .seconds(22)
        scenario.settleTime = .seconds(35)
    }

    private mutating func chooseClients() {
        var workload = Workload()
        workload.beginning = Self.beginning
        workload.clientCount = chance.next(below: 3) * 3
        workload.operationsPerSecond = 300 + chance.next(below: 200)
        workload.keyChoice.distribution = .zipf
        workload.writeConcern = .one
        workload.readLevel = .one
        workload.embeddedPercentage = chance.next(below: 2) * chance.next(below: 101)
        workload.expiringPercentage = chance.next(below: 30)
        workload.timeToLive = .milliseconds(100)...chance.duration(in: .seconds(1) ... .seconds(30))
        workload.valueSizes = ValueSizes(16...256)
        var sequences = Sequences()
        sequences.clientCount = 2 + chance.next(below: 5)
        sequences.keyCount = [4, 40, 200][chance.next(below: 3)]
        sequences.pause = .milliseconds(15) * sequences.clientCount
        if chance.next(below: 2) == 0 { sequences.flushInterval = .seconds(4) }
        if chance.next(below: 2) == 0 { sequences.listingInterval = .seconds(3) }
        sequences.pipelineClientCount = 2
        workload.sequences = sequences
        scenario.workload = workload
    }

    /// Makes the values several times as large as the memory, so that owners evict different keys.
    private mutating func fillMemory() {
        scenario.limitMemory()
        scenario.workload.valueSizes = Self.largeValues
        scenario.workload.operationsPerSecond = 50 + chance.next(below: 100)
        scenario.workload.keyCount = 600
        scenario.workload.isCacheAside = true
        scenario.workload.fillTime = .seconds(2)
        scenario.workload.sequences?.keyCount = scenario.workload.clientCount == 0 ? 1_200 : 300
    }

    /// A join, a graceful leave, both within a second or apart, or neither.
    private mutating func joinAndLeave() {
        let (times, founderCount) = (Duration.seconds(10) ... .seconds(17), scenario.nodeCount)
        let (join, leaver) = (chance.duration(in: times), chance.next(below: scenario.nodeCount))
        if chance.next(below: 3) > 0 {
            scenario.lateNodes = [scenario.nodeCount]
            scenario.timeline.append(TimedFault(at: join, .restart(scenario.lateNodes)))
            scenario.nodeCount += 1
        }
        if chance.next(below: 3) > 0 {
            let near = join - .milliseconds(500)...join + .seconds(1)
            let leave = chance.duration(in: chance.next(below: 2) == 0 ? near : times)
            // Sometimes several leave together, as long as two stay.
            let count = 1 + chance.next(below: 2) * chance.next(below: max(1, founderCount - 2))
            var leavers = (leaver..<leaver + count).map { $0 % founderCount }
            // A node that joins has to reach a seed node, or it begins a cluster of its own.
            let seeds = 0..<SimulatedCluster.seedNodeCount
            if !scenario.lateNodes.isEmpty, seeds.allSatisfy(leavers.contains) {
                leavers.removeAll { $0 == 0 }
            }
            scenario.timeline.append(TimedFault(at: leave, .leave(leavers)))
        } else if !scenario.lateNodes.isEmpty {
            slowHandoff()
        }
        scenario.timeline = scenario.timeline.sortedByTime
    }

    /// Lets the handoff to a new owner take seconds; a member that leaves would not wait so long.
    private mutating func slowHandoff() {
        scenario.configuration.replication.handoffMebibytesPerSecond = 1
        scenario.configuration.storage.compresses = false
        scenario.workload.valueSizes = Self.largeValues
        guard !scenario.workload.isCacheAside else { return }
        // Where memory is not full already, clients at every node read all over a filled cache.
        scenario.workload.clientCount = scenario.nodeCount
        scenario.workload.writePercentage = 10
        scenario.workload.keyCount = 1_000
        scenario.workload.keyChoice.distribution = .uniform
        scenario.workload.fillTime = .seconds(2)
    }

    /// One member falls silent, so that others stand in for it; clients go on until that has healed.
    private mutating func silenceOneMember() {
        scenario.summary = "A healthy cluster in which one member falls silent, chosen by the seed."
        let member = [chance.next(below: scenario.nodeCount)]
        let length = chance.duration(in: .milliseconds(300) ... .seconds(4))
        let faults: [Fault] = [
            .pause(member, length), .pause(member, length), .clog(member, length), .crash(member),
        ]
        scenario.timeline = [TimedFault(at: .seconds(10), faults[chance.next(below: faults.count)])]
        if chance.next(below: 2) == 0 { scenario.duration = .seconds(20) + FaultWindows.healingTime }
    }
}
