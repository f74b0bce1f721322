import GridDeterminism
import GridNode
import GridReplication

/// How a process that is told to leave says good-bye, and ends once nothing is left to hand off.
struct GracefulLeave {
    /// How long it waits at most for its outboxes to drain.
    private static let leavePatience: Duration = .seconds(5)
    /// How long it waits at most until everybody who could be told has been told.
    private static let farewellPatience: Duration = .seconds(5)
    private static let pollInterval: Duration = .milliseconds(100)

    private let life: MemberLife
    private let world: World

    init(of life: MemberLife, in world: World) {
        self.life = life
        self.world = world
    }

    func begin() {
        let end = world.now + Self.leavePatience + Self.farewellPatience
        life.isLeaving = true
        world.disturb([world.members[life.member]], until: end)
        world.driveNode(of: life) { node, moment, effects in
            node.leave(handingOverFor: Self.leavePatience, at: moment, into: &effects)
        }
        world.queue.schedule(.departure(life, patienceEndsAt: end), at: world.now)
    }

    func finish(by end: Instant) {
        let member = world.members[life.member]
        let event = WorldEvent.departure(life, patienceEndsAt: end)
        guard !life.isOver, !world.isDeferred(event, by: member, on: .control) else { return }
        guard world.now >= end || (life.node.hasLeft && life.outboxStatistics.isEmpty) else {
            return world.queue.schedule(event, at: world.now + Self.pollInterval)
        }
        world.note("\(member.name) has left", .life, by: member.index)
        world.marks.reach(life.outboxStatistics.isEmpty ? .leftEmpty : .leftEarly)
        world.end(member, isSilent: false)
    }
}
