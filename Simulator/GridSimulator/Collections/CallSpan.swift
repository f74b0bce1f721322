import GridDeterminism
import GridIdentity
import GridNode
import GridSimulatedCluster
import GridVersioning

/// When and where a call was made, and what was true of the cluster meanwhile.
struct CallSpan {
    let life: MemberLife
    let beganAt: Instant
    /// The slowest wall clock at the beginning, and the furthest at the end.
    let earliestWall: WallTime
    private(set) var latestWall = WallTime.maximum
    private(set) var endedAt = Instant.distantFuture
    /// No change of this call has a later stamp, even if it is made after the call has failed.
    private(set) var stampCeiling = WallTime.maximum
    /// Whether there has been no fault from the start of the run to the end of the call.
    private(set) var isBeforeFaults = false
    /// Whether the call may not fail: there was no fault, join or leave.
    private(set) var isCalm = false

    init(at life: MemberLife, in world: World) {
        self.life = life
        beganAt = world.now
        earliestWall = world.members.map { $0.wall(at: world.now) }.min() ?? .maximum
    }

    mutating func end(in world: World) {
        let windows = world.model.windows
        endedAt = world.now
        latestWall = world.members.map { $0.wall(at: world.now) }.max() ?? .maximum
        stampCeiling = world.inspector.stampCeiling(in: world) + world.scenario.dataPlane.writeTimeout
        isBeforeFaults = !windows.hasHadFault && windows.isHealthy(since: beganAt)
        isCalm = windows.isHealthy(since: beganAt) && windows.reshapingUntil <= beganAt
    }

    var account: String { "at \(life.id.name) from \(beganAt.secondsText)" }
}

extension RandomStream {
    /// A process that serves clients now.
    mutating func servingLife(in world: World) -> MemberLife? {
        runningLife(in: world).flatMap { $0.isLeaving || !$0.replica.servesUsers ? nil : $0 }
    }
}
