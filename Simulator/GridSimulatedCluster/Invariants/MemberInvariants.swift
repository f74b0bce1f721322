import GridDeterminism
import GridIdentity
import GridLink
package import GridMembership
import GridNode
import GridReplication
import GridStore
import GridVersioning

/// Checks what must hold of every member whatever its clients do: clocks, queues, incarnations and failure detection.
package final class MemberInvariants {
    /// How many violations are kept.
    package static let maximumViolationCount = 5

    /// Those that no ``ClusterObserver`` was told of.
    package private(set) var violations: [Violation] = []
    package private(set) var clocks: ClockChecker
    package let queues: QueueChecker
    private var lives: [MemberLife] = []
    private var inspectionCount = 0

    init(_ layout: ClusterLayout) {
        clocks = ClockChecker(memberCount: layout.zones.count)
        queues = QueueChecker(
            limits: layout.outboxLimits(),
            maximumOperationCount: DataPlaneConfiguration().maximumOperationCount,
            memberCount: layout.zones.count, planeCount: layout.planeCount)
    }

    package func began(_ life: MemberLife) { lives.append(life) }

    package func report(_ rule: Violation.Rule, _ finding: String?, in cluster: SimulatedCluster) {
        if let observer = cluster.observer { return observer.checked(rule, finding: finding) }
        guard let finding, violations.count < Self.maximumViolationCount else { return }
        violations.append(Violation(rule: rule, time: cluster.now, details: finding))
    }

    package func check(_ change: MemberChange, seenBy life: MemberLife, in cluster: SimulatedCluster) {
        let finding = DeathChecker().check(change, seenBy: life.id) { id in
            cluster.members.first { $0.life?.id == id }.map(cluster.isDisturbed) ?? true
        }
        report(.falseDeath, finding, in: cluster)
        let id = change.member.id
        // A process whose clock was behind may have taken a second epoch.
        let reached = lives.filter { $0.id == id || $0.identity.node == id }.map(\.incarnation).max()
        let observer = ClusterLayout.memberName(life.member)
        let mistake = IncarnationChecker().check(change.member, seenBy: observer, reached: reached)
        report(.incarnation, mistake, in: cluster)
    }

    /// Looks at all running members, and adds their state to the digest; call it once a second.
    package func inspect(_ cluster: SimulatedCluster) {
        inspectionCount += 1
        for member in cluster.members {
            if let life = member.life { inspect(life, of: member, in: cluster) }
        }
    }

    private func inspect(_ life: MemberLife, of member: SimulatedMember, in cluster: SimulatedCluster) {
        let wall = member.wall(at: cluster.now)
        life.noteStoreStatistics()
        let latest = life.replica.clock.latest
        let clockFinding = clocks.observe(
            member: member.index, life: life.number, latest: latest, at: wall,
            greatestLead: life.replica.clock.maximumOffset + .milliseconds(member.setBackMilliseconds + 1))
        report(.clock, clockFinding, in: cluster)
        var (waitingKeyCount, waitingSlotCount) = (0, 0)
        life.lookAtOutboxes(at: cluster.now)
        for busy in life.busyOutboxes {
            let statistics = busy.outbox.statistics
            waitingKeyCount += statistics.waitingKeyCount
            waitingSlotCount += statistics.waitingSlotCount
            let finding = queues.check(statistics, from: member.index, to: busy.outbox.peer.name)
            report(.bounded, finding, in: cluster)
        }
        if inspectionCount % 8 == member.index % 8 {
            // What exceeds its bound does not go away by itself.
            let finding = queues.check(
                operationCount: life.greatestOperationCount, linkCount: life.greatestLinkCount,
                of: member.index)
            report(.bounded, finding, in: cluster)
        }
        let store = life.storeStatistics
        cluster.trace.record(
            state: [
                UInt64(member.index), life.viewHash, latest.packed, UInt64(store.liveEntryCount),
                UInt64(store.tombstoneCount), UInt64(life.replica.slots.syncedCount),
                UInt64(waitingKeyCount), UInt64(waitingSlotCount),
            ], at: cluster.now)
        if inspectionCount % 16 == member.index % 16 {
            life.checkStore()
            life.checkInvariants()
        }
    }
}
