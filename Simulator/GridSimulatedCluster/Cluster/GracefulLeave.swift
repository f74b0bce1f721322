import GridDeterminism
import GridNode
import GridReplication

/// How a process that is told to leave says good-bye, and ends once nothing is left to hand off.
struct GracefulLeave {
    /// How long it waits at most for its outboxes to drain.
    private static let leaveTimeout: Duration = .seconds(5)
    /// How long it waits at most until everybody who could be told has been told.
    private static let farewellTimeout: Duration = .seconds(5)
    private static let pollInterval: Duration = .milliseconds(100)

    private let life: MemberLife
    private let cluster: SimulatedCluster

    init(of life: MemberLife, in cluster: SimulatedCluster) {
        self.life = life
        self.cluster = cluster
    }

    func begin() {
        let end = cluster.now + Self.leaveTimeout + Self.farewellTimeout
        life.isLeaving = true
        cluster.disturb([cluster.members[life.member]], until: end)
        cluster.driveNode(of: life) { node, moment, effects in
            node.leave(handingOffFor: Self.leaveTimeout, at: moment, into: &effects)
        }
        cluster.queue.schedule(.departure(life, timesOutAt: end), at: cluster.now)
    }

    func finish(by end: Instant) {
        let member = cluster.members[life.member]
        let event = ClusterEvent.departure(life, timesOutAt: end)
        guard !life.isOver, !cluster.isDeferred(event, by: member, on: .control) else { return }
        guard cluster.now >= end || (life.node.hasLeft && life.outboxStatistics.isEmpty) else {
            return cluster.queue.schedule(event, at: cluster.now + Self.pollInterval)
        }
        cluster.note("\(member.name) has left", .life, by: member.index)
        cluster.marks.reach(life.outboxStatistics.isEmpty ? .leftEmpty : .leftEarly)
        cluster.end(member, isSilent: false)
    }
}
