import GridDeterminism
import GridSimulatedCluster

/// Measures which requests wait for another zone.
///
/// Requests travel in compressed batches, so the network cannot tell whose bytes cross. Time can: no answer from another zone
/// comes sooner than the shortest round trip. A request that is slow for another reason counts too.
struct CrossingMeter {
    private(set) var reads = Share()
    private(set) var writes = Share()
    /// From each member to the nearest other zone and back; zero where time does not tell.
    private let roundTrips: [Duration]

    init(_ scenario: Scenario) {
        let zones = scenario.memberZones
        roundTrips = zones.map { (scenario.zoneDelays.delays(from: $0, among: zones).min() ?? .zero) * 2 }
    }

    mutating func answered(_ operation: OperationRecord, at now: Instant) {
        let roundTrip = roundTrips[operation.member]
        guard roundTrip > .zero else { return }
        let hasCrossed = now.elapsed(since: operation.begunAt) >= roundTrip
        if operation.kind == .read { reads.add(hasCrossed) } else { writes.add(hasCrossed) }
    }
}
