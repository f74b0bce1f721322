import GridIdentity
import GridNode
import GridPlacement
import GridReplication
import GridSimulatedCluster
import GridVersioning

/// How many owners stand behind an acknowledgement or an answer, also while members place the slots differently.
extension Inspector {
    /// The stamp that a read beginning now must exceed, if there is one.
    func requiredVersion(of operation: OperationRecord, in world: World) -> HybridTimestamp? {
        guard case .read(_, let level, _) = operation.request,
            let owners = owners(of: operation.key, in: world),
            let life = world.members[operation.member].life
        else { return nil }
        // Who wants one answer takes it from anybody. Under faults a near copy may be older than what any owner holds.
        let mayBeCopy = level == .one && life.replica.nearCache.isEnabled
        let mayLag = mayBeCopy && !world.model.windows.isHealthy(since: world.now)
        guard level != .one || (hasStableViews && !mayLag) else { return nil }
        let ownerCount = life.replica.ownership.table.ownerCount
        return (mayBeCopy ? recencyOfAll : recency).requiredVersion(
            key: operation.key, answerCount: RecencyChecker.promisedAnswers(level, ownerCount: ownerCount),
            ownerCount: owners.count, epochOfViews: world.cluster.epochOfViews)
    }

    /// Looks whether as many owners hold an acknowledged write as its concern asks for, and remembers it for later reads.
    func noteCopies(
        of write: SurvivalChecker.AcknowledgedWrite, by operation: OperationRecord, _ concern: WriteConcern,
        among holdings: [Holding], in world: World
    ) {
        guard operation.context.epochOfViews == world.cluster.epochOfViews,
            let owners = owners(of: operation.key, in: world)
        else { return }
        // One copy may be with somebody who passes it on, unless all agree who owns the key.
        guard concern != .one || hasStableViews else { return }
        let copyCount = RecencyChecker.promisedCopies(concern, ownerCount: owners.leastCount)
        recency.acknowledge(
            key: operation.key, floor: write.floor, copyCount: copyCount,
            epochOfViews: world.cluster.epochOfViews)
        if concern == .all {
            recencyOfAll.acknowledge(
                key: operation.key, floor: write.floor, copyCount: copyCount,
                epochOfViews: world.cluster.epochOfViews
            )
        }
        // The answer tells the version: another change may have given the same value a later one.
        guard case .updated(let result)? = operation.answer, let version = result.version else { return }
        let heldCount = holdings.count { $0.isOwner && $0.version.map { $0 >= version } ?? false }
        guard heldCount < copyCount else { return report(.copies, nil, in: world) }
        guard !hasAnybodyEvicted(version.timestamp, of: write.key, in: world),
            !world.history.mayBeGone(write.operation, at: horizon(world))
        else { return excuse(.copies, in: world) }
        report(
            .copies,
            "operation \(write.operation) was acknowledged with \(copyCount) replicas of key-\(write.key), "
                + "and \(heldCount) owners hold it: \(holdings)",
            in: world)
    }

    /// How many members take themselves for owners of a key, and how many owners a key has at least in anybody's view.
    ///
    /// It is `nil` while that changes, and while members join, leave or stay away: they own nothing in their own view only.
    private func owners(of key: Int, in world: World) -> (count: Int, leastCount: Int)? {
        guard epochOfLatestInspection == world.cluster.epochOfViews else { return nil }
        var (count, leastCount) = (0, Int.max)
        for member in world.members {
            guard let life = member.life else { continue }
            let ownership = life.replica.ownership
            guard let index = ownership.localIndex, ownership.table.members[Int(index)].weight > 0 else {
                return nil
            }
            leastCount = min(leastCount, ownership.table.ownerCount)
            if life.replica.owns(keys[key].slot) { count += 1 }
        }
        return count == 0 ? nil : (count, leastCount)
    }
}
