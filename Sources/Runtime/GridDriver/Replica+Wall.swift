package import GridDeterminism
package import GridNode
import GridRuntime

extension Replica {
    /// The time that this node goes by: the machine's wall clock, unless that is behind the cluster's.
    package var wall: WallTime {
        let wall = clusterTime.isFollowed ? clusterWall() : SystemClock().wall
        stalls.noteRunning(at: wall)
        return wall
    }

    @inline(never)
    private func clusterWall() -> WallTime {
        clusterTime.adjust(Moment(instant: SystemClock().monotonic, wall: SystemClock().wall)).wall
    }

    /// Whether ``wall`` has reached `time`; see ``GridRuntime/SystemClock/hasPassed(_:)``.
    package func hasPassed(_ time: WallTime) -> Bool {
        clusterTime.isFollowed ? time <= wall : SystemClock().hasPassed(time)
    }
}
