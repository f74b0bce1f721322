import GridConfiguration
import GridDeterminism
import GridNode
import GridReplication
import GridSimulatedCluster
import GridStore

/// Limits that a seed chooses so small that a cluster meets them within a minute.
///
/// In production they are met once a year, and then in the worst moment.
extension Scenario {
    mutating func chooseLimits(_ stream: RandomStream) {
        var chance = stream
        if chance.next(below: 4) == 0 {
            // Some are cut off for half of that, and have to give up what is old.
            tombstoneGracePeriod = .seconds(60 + chance.next(below: 21))
        }
        if chance.next(below: 6) == 0 { overfillMemory(&chance) }
        if chance.next(below: 8) == 0 {
            // Clocks that were right are refused as soon as they step.
            clockSpread = min(clockSpread, .milliseconds(50))
            configuration.member.maximumClockOffset = .milliseconds(100)
        }
        // With one owner the client is told of a full outbox; which of several was not told, only a comparison finds out.
        if replicaCount == 1 || comparesCopies, chance.next(below: 2) == 0 {
            outboxByteCount = 1 << (10 + chance.next(below: 6))
        }
        if chance.next(below: 4) == 0 { configuration.member.nearCache.capacity = 64 }
    }

    /// Lets faults last longer than deletions are remembered, with keys that stay deleted so long.
    mutating func outlastTombstones(_ stream: RandomStream) {
        var chance = stream
        tombstoneGracePeriod = .seconds(40)
        duration = .seconds(150)
        comparesCopies = true
        var faults = RandomFaults()
        faults.interval = chance.duration(in: .seconds(25) ... .seconds(50))
        faults.kinds =
            [.partition]
            + [.oneWayPartition, .crash, .pause, .leave].filter { _ in chance.next(below: 2) == 0 }
        faults.allowSuspends()
        randomFaults = faults
        workload.keyCount = 300
        workload.fillTime = .seconds(10)
        workload.operationsPerSecond = 20
        workload.writePercentage = chance.next(below: 2) * chance.next(below: 10)
        workload.deletePercentage = 10
        workload.conditionalPercentage = 0
    }

    /// Deletes more keys while a member is away than the others have room to remember.
    mutating func crowdTombstones(_ stream: RandomStream) {
        var chance = stream
        limitMemory()
        nodeCount = 3
        replicaCount = 2 + chance.next(below: 2)
        comparesCopies = true
        randomFaults = nil
        // Thousands of slots are compared afterwards, eight in a round trip.
        network = NetworkConditions()
        outboxKeyCount = nil
        duration = .seconds(30)
        let (member, length) = (
            [chance.next(below: nodeCount)], chance.duration(in: .seconds(15) ... .seconds(20))
        )
        timeline = [
            TimedFault(
                at: .seconds(8), chance.next(below: 2) == 0 ? .pause(member, length) : .clog(member, length))
        ]
        workload.clientCount = 16
        workload.failsOver = true
        workload.keyCount = 30_000
        workload.keyChoice.distribution = .hotspot
        workload.valueSizes = ValueSizes(1_024...4_096)
        workload.operationsPerSecond = 2_000
        workload.writePercentage = 15
        workload.deletePercentage = 75
        workload.conditionalPercentage = 0
        (workload.writeConcern, workload.readLevel) = (.one, .one)
        (workload.boundedPercentage, workload.tokenPercentage) = (0, 0)
    }

    /// Gives each member the least memory that it can have.
    mutating func limitMemory() {
        configuration.storage.memoryLimitInMebibytes = 2
        configuration.storage.maximumValueInMebibytes = 1
        configuration.storage.shardCount = StoreConfiguration.shardCount(
            memoryLimitInBytes: 2 << 20, maximumValueByteCount: 1 << 20)
        configuration.storage.compresses = false
    }

    /// Makes the values several times as large as the memory together.
    private mutating func overfillMemory(_ chance: inout RandomStream) {
        limitMemory()
        workload.keyCount = 500 + chance.next(below: 500)
        workload.valueSizes = ValueSizes(1_024...(16 << 10))
        workload.operationsPerSecond = 100 + chance.next(below: 150)
        workload.writePercentage = max(workload.writePercentage, 30)
    }
}
