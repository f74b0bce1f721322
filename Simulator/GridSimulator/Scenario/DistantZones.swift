import GridConfiguration
import GridDeterminism
import GridMembership
import GridSimulatedCluster

/// Delays between the zones of a random scenario: those of one region, or those of several.
enum DistantZones {
    /// Above this the cluster gets the profile `wan`.
    private static let longestRegionalDelay = Duration.milliseconds(20)

    /// Changes one in three of the scenarios that have zones.
    static func add(to scenario: inout Scenario, _ stream: RandomStream) {
        var chance = stream
        let zones = scenario.zones
        guard !zones.isEmpty, chance.next(below: 3) == 0 else { return }
        let longest = chance.next(below: 2) == 0 ? longestRegionalDelay : .milliseconds(75)
        let delays = Duration.microseconds(500)...longest
        scenario.zoneDelays.standard = chance.duration(in: delays)
        scenario.zoneDelays.pairs = zones.dropFirst().map {
            ZoneDelays.Pair(zones: [zones[0], $0], delay: chance.duration(in: delays))
        }
        scenario.workload.sequences?.localPercentage = 10
        guard scenario.zoneDelays.longest(among: zones) > longestRegionalDelay else { return }
        scenario.configuration.adopt(.wan)
        // Its members are held down twice as long.
        scenario.settleTime *= 2
    }
}
