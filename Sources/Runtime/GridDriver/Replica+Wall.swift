package import GridDeterminism
package import GridNode
import GridRuntime

extension Replica {
    /// The node's wall time: the machine's wall clock, corrected if it is behind the cluster's.
    package var wall: WallTime {
        let wall = clusterTime.isFollowed ? clusterWall() : SystemClock().wall
        noteRunningIfDue(at: wall)
        return wall
    }

    /// Checks for a stall if a check is due; call it before acting on the time `wall`.
    @inline(__always)
    func noteRunningIfDue(at wall: WallTime) {
        if stalls.isDue(atMilliseconds: wall.milliseconds) { noteRunning(at: wall) }
    }

    /// Detects whether the process or the whole machine was paused since the last call.
    @inline(never)
    private func noteRunning(at wall: WallTime) {
        let clock = SystemClock()
        time.noteSuspension(total: clock.suspendedTime, at: Moment(instant: clock.monotonic, wall: wall))
        stalls.noteRunning(at: wall)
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
