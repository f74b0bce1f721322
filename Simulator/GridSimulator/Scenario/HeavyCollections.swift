import GridConfiguration
import GridDeterminism
import GridSimulatedCluster

/// Large collections and churn in a random scenario.
enum HeavyCollections {
    /// Adds large collections, churn or both, unless memory is full: they would only be evicted.
    static func add(to scenario: inout Scenario, _ stream: RandomStream) {
        guard !scenario.workload.isCacheAside else { return }
        var chance = stream
        var collections = scenario.workload.collections ?? CollectionWorkload()
        if scenario.workload.collections == nil {
            (collections.clientCount, collections.transferClientCount) = (0, 0)
        }
        let roll = chance.next(below: 4)
        if roll != 0 {
            var large = LargeCollections()
            large.keyCount = 2 + chance.next(below: 5)
            large.byteCount = (128 << 10) << chance.next(below: 4)
            large.clientCount = 4 + chance.next(below: 5)
            large.pause = .milliseconds(4) * large.clientCount
            collections.large = large
            scenario.threadBytesPerSecond = 25 << 20
            // Collections of these sizes are then transferred in parts.
            if roll != 2 { scenario.configuration.storage.maximumValueInMebibytes = 1 }
        }
        if roll <= 1 {
            var churn = Churn()
            churn.memberCount = [1, 10, 50][chance.next(below: 3)]
            churn.memberByteCount = [16, 200, 2_048][chance.next(below: 3)]
            churn.pause = chance.duration(in: .milliseconds(20) ... .milliseconds(100))
            collections.churn = churn
        }
        scenario.workload.collections = collections
        // The models of these collections know of no flush.
        scenario.workload.sequences?.flushInterval = nil
    }
}
