import GridDeterminism
import GridSimulatedCluster

/// A random scenario whose clients are loaders and watchers; seven of eight have the healthy cluster of a ``HealthyScenario``.
extension Scenario {
    /// The name by which a person asks for such a scenario.
    package static let loadingName = "loading"

    /// The one that `seed` chooses; see ``random(seed:hasLimits:)``.
    package static func loading(seed: UInt64, hasLimits: Bool = true) -> Scenario {
        var chance = KeyedRandom(seed: seed).stream(.loading)
        var scenario =
            chance.next(below: 8) == 0
            ? random(seed: seed, hasLimits: hasLimits)
            : HealthyScenario(KeyedRandom(seed: seed).stream(.scenario), hasLimits: hasLimits).scenario
        scenario.name = loadingName
        scenario.summary = "Loaders, tags and watchers in a cluster chosen by the seed."
        scenario.workload.sequences = nil
        scenario.workload.collections = nil
        // The other clients are there to fill the memory.
        scenario.workload.operationsPerSecond = min(scenario.workload.operationsPerSecond, 60)
        var loaders = Loaders()
        loaders.clientCount = 4 + chance.next(below: 9)
        loaders.keyCount = [2, 8, 40][chance.next(below: 3)]
        loaders.tagCount = 1 + chance.next(below: 4)
        loaders.watcherCount = 1 + chance.next(below: 2)
        loaders.announcerCount = 2
        loaders.pause = .milliseconds(10) * loaders.clientCount
        loaders.loadTime = chance.duration(in: .milliseconds(1) ... .milliseconds(100))
        scenario.workload.loaders = loaders
        return scenario
    }
}
