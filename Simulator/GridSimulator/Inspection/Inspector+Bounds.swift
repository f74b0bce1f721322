import GridDeterminism
import GridMembership
import GridNode
import GridReplication
import GridSimulatedCluster
import GridVersioning

/// What reads with a bound on their age may answer.
extension Inspector {
    /// Notes what a read must not miss that begins now, if it has a bound.
    func noteBound(of operation: OperationRecord, _ context: inout OperationContext, in world: World) {
        guard case .boundedRead(_, let maximumStaleness) = operation.request else { return }
        let bound = world.members[operation.member].wall(at: world.now) - maximumStaleness
        context.versionBeforeBound = staleness.requiredVersion(of: operation.key, before: bound)
        // What came after the bound may be missing.
        guard context.membersWithoutKey != nil else { return }
        let hasOldCopy =
            context.versionBeforeBound != nil
            && holdings(of: operation.key, in: world, withContents: false).contains { holding in
                holding.version.map { $0.timestamp.wall < bound } ?? false
            }
        if !hasOldCopy { context.membersWithoutKey = nil }
    }

    /// Checks an answer against what was noted, unless that was evicted or is being given up.
    func checkBound(of entry: FoundEntry, readBy operation: OperationRecord, in world: World) {
        guard let required = operation.context.versionBeforeBound else { return }
        guard entry.version < required else { return report(.staleness, nil, in: world) }
        guard !hasAnybodyEvicted(required.timestamp, of: operation.key, in: world),
            !mayBeGivenUp(required, in: world)
        else { return excuse(.staleness, in: world) }
        // What somebody has who said good-bye before he had handed it over is lost.
        let isHeld = holdings(of: operation.key, in: world, withContents: false).contains { holding in
            guard let version = holding.version, let life = world.members[holding.member].life else {
                return false
            }
            return version >= required && !life.node.membership.isLeaving
        }
        let finding = staleness.check(entry, key: operation.key, required: required, isHeld: isHeld)
        if isHeld { report(.staleness, finding, in: world) } else { excuse(.staleness, in: world) }
    }
}
