import GridDeterminism

/// A random scenario in a few seconds of virtual time: few members, and a fault about every second.
///
/// It is for comparing many runs with one another, also those of a build without the optimiser. It ends with its faults, so
/// nothing is judged that must then become right.
extension Scenario {
    /// The name by which a person asks for a brief scenario chosen by the seed.
    package static let briefName = "brief"

    /// The brief scenario that `seed` chooses; see ``random(seed:hasLimits:)``.
    package static func brief(seed: UInt64, hasLimits: Bool = true) -> Scenario {
        var scenario = random(seed: seed, hasLimits: hasLimits)
        scenario.name = briefName
        scenario.summary = "Everything chosen by the seed, in a few seconds."
        scenario.nodeCount = min(scenario.nodeCount, 4)
        scenario.replicaCount = min(scenario.replicaCount, scenario.nodeCount)
        scenario.virtualNodeCount = 16
        scenario.startInterval = min(scenario.startInterval, .milliseconds(100))
        scenario.randomFaults?.interval = .seconds(1)
        scenario.workload.operationsPerSecond = min(scenario.workload.operationsPerSecond, 100)
        scenario.workload.beginning = .zero
        scenario.workload.collections = nil
        scenario.lateNodes = []
        scenario.timeline = []
        scenario.duration = .seconds(6)
        scenario.settleTime = .zero
        return scenario
    }

    /// How a seed chooses a scenario, with limits that are met or without.
    package typealias Chooser = @Sendable (_ seed: UInt64, _ hasLimits: Bool) -> Scenario

    /// How a seed chooses the scenarios of that name; `nil` when it is not the name of any that seeds choose.
    package static func chooser(named name: String) -> Chooser? {
        switch name {
        case randomName: { random(seed: $0, hasLimits: $1) }
        case briefName: { brief(seed: $0, hasLimits: $1) }
        case loadingName: { loading(seed: $0, hasLimits: $1) }
        case CollectionsScenario.name: { CollectionsScenario.make(seed: $0, hasLimits: $1) }
        case ZonesScenario.name: { ZonesScenario.make(seed: $0, hasLimits: $1) }
        case OverloadScenario.name: { OverloadScenario.make(seed: $0, hasLimits: $1) }
        default: nil
        }
    }
}
