package import GridDeterminism
package import GridNode
import GridRuntime

extension Replica {
    /// The time that this node goes by: the machine's wall clock, unless that is behind the cluster's.
    package var wall: WallTime {
        let clock = SystemClock()
        let wall =
            clusterTime.isFollowed
            ? clusterTime.adjust(Moment(instant: clock.monotonic, wall: clock.wall)).wall : clock.wall
        stalls.noteRunning(at: wall)
        return wall
    }

    /// Whether ``wall`` has reached `time`; see ``GridRuntime/SystemClock/hasPassed(_:)``.
    package func hasPassed(_ time: WallTime) -> Bool {
        clusterTime.isFollowed ? time <= wall : SystemClock().hasPassed(time)
    }
}
