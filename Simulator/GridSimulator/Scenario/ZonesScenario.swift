import GridDeterminism
import GridSimulatedCluster

/// A healthy scenario, one with loaders or one with collections, whose nodes are in two or three zones.
package enum ZonesScenario {
    package static let name = "zones"

    static func make(seed: UInt64, hasLimits: Bool) -> Scenario {
        let random = KeyedRandom(seed: seed)
        var chance = random.stream(.scenario, 13)
        var scenario =
            switch chance.next(below: 4) {
            case 0: Scenario.loading(seed: seed, hasLimits: hasLimits)
            case 1: CollectionsScenario.make(seed: seed, hasLimits: hasLimits)
            default: HealthyScenario(random.stream(.scenario, 9), hasLimits: hasLimits).scenario
            }
        scenario.name = name
        scenario.summary = "A cluster in several zones, chosen by the seed."
        guard scenario.zones.isEmpty else { return scenario }
        scenario.zones = Array(["north", "south", "west"].prefix(chance.next(below: 4) == 0 ? 3 : 2))
        scenario.workload.sequences?.localPercentage = chance.next(below: 2) * 10
        DistantZones.add(to: &scenario, random.stream(.scenario, 14))
        return scenario
    }
}
