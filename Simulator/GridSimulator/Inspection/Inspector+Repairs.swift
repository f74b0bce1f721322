import GridDeterminism
import GridNode
import GridReplication
import GridSimulatedCluster
import GridStore
import GridVersioning

/// Looks at what anti-entropy does once the faults are over.
extension Inspector {
    /// Looks whether the owners have come to hold the same, and leave it at that.
    func observeRepairs(_ world: World) {
        checkOutboxes(in: world)
        guard repairs.isDue(at: world.now) else { return }
        let repairedEntryCount = world.cluster.core.reduce(0) {
            $0 + $1.replica.statistics.repairedEntryCount
        }
        report(.repair, repairs.check(repairedEntryCount: repairedEntryCount), in: world)
        guard convergedAt == nil else { return }
        for key in 0..<keyCount { checkConvergence(of: key, in: world) }
    }

    /// While no process ends and nobody is taken for dead, whatever an owner misses waits for it in an outbox: no comparison
    /// is needed to find it.
    private func checkOutboxes(in world: World) {
        guard !hasCheckedOutboxes, repairs.agreedSince != nil, world.cluster.marks[.deathDeclared] == 0,
            world.cluster.core.count == world.members.count,
            world.cluster.core.allSatisfy({ $0.hasForgottenNothing })
        else { return }
        hasCheckedOutboxes = true
        for key in 0..<keyCount { checkConvergence(of: key, by: .forgotten, in: world) }
    }

    func checkConvergence(of key: Int, by rule: Violation.Rule = .convergence, in world: World) {
        report(rule, disagreement(on: key, in: world), in: world)
    }

    /// How the copies of a key differ that should be the same.
    ///
    /// Whoever drops an entry for lack of room may have passed it on to some owners only. The others get it when the owners
    /// compare their copies, and not at all when they never do.
    func disagreement(on key: Int, in world: World) -> String? {
        let owners = comparableOwners(of: key, in: world)
        guard let finding = convergence.check(owners, of: key, horizon: horizon(world)) else { return nil }
        guard !world.scenario.comparesCopies, let newest = owners.compactMap(\.version).max(),
            owners.contains(where: { $0.version != newest })
        else { return finding }
        return hasAnybodyEvicted(newest.timestamp, of: key, in: world) ? nil : finding
    }

    /// What the owners in the core hold of a key, but not those that hold nothing and have evicted something as new as the others have.
    private func comparableOwners(of key: Int, in world: World) -> [Holding] {
        guard world.scenario.comparesCopies else { return owners(of: key, in: world) }
        let all = holdings(of: key, in: world).filter { $0.isOwner && world.members[$0.member].isInCore }
        let newest = all.compactMap(\.version).max()?.timestamp ?? .zero
        return all.filter { holding in
            guard let life = world.members[holding.member].life, !life.isOver else { return false }
            return holding.version != nil
                || life.replica.store.evictedStamp(in: keys[key].slot) < newest.packed
        }
    }

    /// Once the owners have had all their rounds, their digests must be the same.
    func checkDigests(in world: World) {
        let hasEvictions = lives.contains(where: \.hasLackedRoom)
        guard repairs.expectsEquality(at: world.now, hasEvictions: hasEvictions) else { return }
        let cutoff = horizon(world) + SharedDigest.margin
        report(.digest, DigestChecker(world.cluster.core, asOf: cutoff).check(), in: world)
    }
}

extension MemberLife {
    /// Whether the life is the member's first, all that it had to tell others has arrived, and it refused and dropped
    /// nothing.
    fileprivate var hasForgottenNothing: Bool {
        let statistics = replica.statistics
        return number == 1 && !hasLackedRoom && node.separationCount == 0 && outboxStatistics.isEmpty
            && planes.allSatisfy { $0.plane.operationCount == 0 }
            && statistics.abandonedCopyCount + statistics.refusedEntryCount + statistics.refusedStampCount
                == 0
    }
}
