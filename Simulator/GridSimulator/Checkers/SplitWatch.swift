import GridDeterminism
import GridIdentity
import GridNode
import GridPlacement
import GridSimulatedCluster

/// Remembers when a process last placed the slots without another one that ran.
///
/// Each may then have synced slots without what the other one holds.
struct SplitWatch {
    private var latestWall = WallTime(milliseconds: 0)
    /// The processes that all others have counted on, or should have by now.
    private var established: Set<NodeID> = []

    mutating func look(at world: World) {
        let lives = world.members.compactMap(\.life)
        let tables = lives.map(\.replica.ownership.table).filter { !$0.members.isEmpty }
        var isSplit = false
        for life in lives where !life.isLeaving {
            let isLeftOut = tables.contains { $0.index(of: life.id) == nil }
            if !isLeftOut || life.startedAt + FaultWindows.joiningTime < world.now {
                established.insert(life.id)
            }
            if isLeftOut, established.contains(life.id) { isSplit = true }
        }
        if isSplit { latestWall = max(latestWall, world.inspector.horizon(world)) }
    }

    /// Whether all processes have counted on each other from `wall` on.
    func isWhole(since wall: WallTime) -> Bool { latestWall < wall }
}
