import GridConfiguration
import GridDeterminism
import GridMembership
import GridNode
import GridSimulatedCluster
import GridVersioning

/// Sorts what happens in a world into faults and ordinary operation.
struct HealthWatch {
    /// How long a message may take in a healthy network; a member that takes longer counts as silent.
    private static let longestDelay: Duration = .milliseconds(100)
    /// After how long the stamps from before a small change of a clock have passed.
    private static let clockHealingTime: Duration = .seconds(2)

    /// Whether the zones are further apart than the timeouts allow for.
    private let hasRemoteZones: Bool
    private(set) var windows: FaultWindows
    /// The furthest that any wall clock was seen to have come; clocks may be set back.
    private var furthestWall = WallTime(milliseconds: 0)

    init(_ scenario: Scenario) {
        let last = scenario.presentNodes.last { !scenario.lateNodes.contains($0) } ?? 0
        let (delay, plane) = (scenario.zoneDelays.longest(among: scenario.memberZones), scenario.dataPlane)
        // A request may have to connect, shake hands and be forwarded once: four round trips.
        hasRemoteZones = delay * 8 > min(plane.readTimeout, plane.writeTimeout, ModelChecker.replicationDelay)
        // The profile for long links lets the first node wait longer for its seeds, and holds a member down for longer.
        let usual = MembershipConfiguration()
        let given = delay > .zero ? scenario.configuration.membership.parameters : usual
        let wait = max(.zero, given.founderGracePeriod - usual.founderGracePeriod)
        windows = FaultWindows(
            lastStart: .zero + scenario.startInterval * last + wait,
            healingTime: max(FaultWindows.healingTime, given.holdDown))
    }

    /// The slowest wall clock now, and the furthest that any has come.
    mutating func walls(in world: World) -> ClosedRange<WallTime> {
        var slowest = WallTime.maximum
        for member in world.members {
            let wall = member.wall(at: world.now)
            (slowest, furthestWall) = (min(slowest, wall), max(furthestWall, wall))
        }
        return slowest...furthestWall
    }

    /// A fault of the timeline is about to happen.
    mutating func note(_ fault: Fault, in world: World) {
        let now = world.now
        look(at: world)
        switch fault {
        case .pause(let members, let length), .suspend(let members, let length, _),
            .clog(let members, let length):
            for member in members { windows.noteSilence(of: member, from: now, until: now + length) }
        case .crash(let members):
            for member in members { windows.noteSilence(of: member, from: now, until: now) }
        case .slow(_, _, let length): windows.noteFault(until: now + length)
        case .partition, .oneWayPartition, .flap, .forgetConnections, .network, .restartUnchanged,
            .exchangeAddresses:
            windows.noteFault(until: now)
        case .clockStep, .clockDrift: windows.noteFault(until: now, healingFor: Self.clockHealingTime)
        case .restart: windows.noteReshaping(at: now)
        case .leave(let leavers):
            windows.noteReshaping(at: now)
            let hasHeir = world.members.contains { member in
                !leavers.contains(member.index) && member.life.map { !$0.isLeaving } ?? false
            }
            if !hasHeir { windows.noteFault(until: now) }
        case .heal, .memoryLimit: break
        }
    }

    /// Looks for faults that last: blocked ways, dead connections, a bad network, and clocks too far apart.
    mutating func look(at world: World) {
        let walls = walls(in: world)
        let spread = walls.upperBound.elapsed(since: walls.lowerBound)
        // An idle connection that the network has forgotten is a fault until an end notices.
        let hasDeadConnection = world.cluster.network.connections.contains { connection in
            connection.fate == .isForgotten && !(connection[.client].isEnded && connection[.server].isEnded)
        }
        if world.cluster.network.hasBrokenWays || hasDeadConnection
            || !Self.isHealthy(world.cluster.network.conditions)
            || hasRemoteZones || spread >= world.scenario.configuration.member.maximumClockOffset
        {
            windows.noteFault(until: world.now)
        }
    }

    private static func isHealthy(_ network: NetworkConditions) -> Bool {
        // One exponential delay in 3,000 is eight times the mean. Detours are frequent enough to add up within one
        // request, so they get half the time.
        let factor = network.reorderingPartsPerMillion > 0 ? 2 * NetworkConditions.longestDetour : 8
        return network.lossPartsPerMillion == 0 && network.corruptionPartsPerMillion == 0
            && network.bytesPerSecond == nil && network.meanDelay * factor <= longestDelay
    }
}
