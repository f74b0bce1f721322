import GridDeterminism
import GridIdentity
import GridMembership
import GridNode
import GridReplication
import GridSimulatedCluster
import GridStore
import GridVersioning

/// Looks whether the cluster has come to rest once the faults are over.
extension Inspector {
    /// When the clock that is furthest ahead says something, all others will soon.
    func horizon(_ world: World) -> WallTime {
        let latest = world.members.map { $0.wall(at: world.now) }.max() ?? .maximum
        return latest + .seconds(1)
    }

    func hasConverged(_ world: World) -> Bool {
        let views = views(in: world)
        guard AgreementChecker().check(views) == nil else { return false }
        guard world.cluster.core.allSatisfy({ findUndrained(of: $0, in: world).isEmpty }) else {
            return false
        }
        return (0..<keyCount).allSatisfy { disagreement(on: $0, in: world) == nil }
    }

    private func findUndrained(of life: MemberLife, in world: World) -> [String] {
        life.busyOutboxes.compactMap { busy in
            world.cluster.invariants.queues.checkDrained(
                busy.outbox.statistics, after: world.now.elapsed(since: busy.wasEmptyAt), from: life.member,
                to: busy.outbox.peer.name)
        }
    }

    /// What the owners in the core hold of a key, but not those that may have evicted it.
    func owners(of key: Int, in world: World) -> [Holding] {
        holdings(of: key, in: world).filter { holding in
            holding.isOwner
                && world.members[holding.member].life.map { isAtHand($0, with: key, in: world) } ?? false
        }
    }

    /// Whether a life goes on where the others can ask it, and can be expected to have what they have of a key.
    private func isAtHand(_ life: MemberLife, with key: Int, in world: World) -> Bool {
        !life.isOver && world.members[life.member].isInCore && !isUneven(key, at: life, in: world)
    }

    /// Everything has had the time to come to rest: now everything must be right.
    func settled(in world: World) {
        guard !hasFailed else { return }
        let disagreement = AgreementChecker().check(views(in: world))
        report(.agreement, disagreement ?? repairs.checkRest(at: world.now), in: world)
        for life in world.cluster.core {
            life.noteStoreStatistics()
            life.lookAtOutboxes(at: world.now)
            for finding in findUndrained(of: life, in: world) { report(.drained, finding, in: world) }
            life.replica.store.checkInvariants()
            life.checkInvariants()
        }
        for number in world.history.pending {
            let operation = world.history[number]
            guard world.members[operation.member].isInCore else { continue }
            let finding = deadlines.check(operation, since: settlingBeganAt, at: world.now)
            report(.deadline, finding, in: world)
        }
        noteArrivals(in: world)
        for key in 0..<keyCount {
            forgetDeletions(of: key, in: world)
            checkSettled(key, in: world)
        }
        checkDigests(in: world)
    }

    private func checkSettled(_ key: Int, in world: World) {
        checkConvergence(of: key, in: world)
        checkLeftovers(of: key, in: world)
        checkReturn(of: key, among: holdings(of: key, in: world, withContents: false), in: world)
        checkMonotony(of: key, in: world)
        let owners = owners(of: key, in: world)
        func isAtHand(_ index: Int) -> Bool { self.isAtHand(lives[index], with: key, in: world) }
        func mayBeGone(_ write: SurvivalChecker.AcknowledgedWrite) -> Bool {
            self.mayBeGone(write, in: world)
        }
        let finding = survival.checkOwners(owners, of: key, isAlive: isAtHand, mayBeGone: mayBeGone)
        report(.survival, finding, in: world)
        let arrival = carriage.check(owners, of: key, isAlive: isAtHand, mayBeGone: mayBeGone)
        report(.survival, arrival, in: world)
        world.cluster.trace.record(
            state: owners.map { $0.version?.timestamp.packed ?? 0 } + owners.map(\.contentHash), at: world.now
        )
    }
}
