import GridDeterminism
import GridIdentity
import GridNode
import GridPlacement
import GridReplication
import GridSimulatedCluster
import GridStore
import GridVersioning

/// What members hold of a key.
extension Inspector {
    /// What every living member holds of a key; without contents, hashes of values are zero.
    func holdings(of key: Int, in world: World, withContents: Bool = true) -> [Holding] {
        let (bytes, slot) = keys[key]
        return world.members.compactMap { member in
            guard let life = member.life else { return nil }
            let (isOwner, isSynced) = (life.replica.owns(slot), life.replica.isSynced(slot))
            guard let metadata = life.replica.store.metadata(forKey: bytes.span, in: slot) else {
                return Holding(
                    member: member.index, version: nil, isLive: false, isOwner: isOwner, isSynced: isSynced)
            }
            return Holding(
                member: member.index, version: metadata.version, isTombstone: metadata.isTombstone,
                isLive: metadata.isLive(at: member.wall(at: world.now)), expiry: metadata.expiry,
                contentHash: withContents ? contentHash(of: key, heldBy: life) : 0, isOwner: isOwner,
                isSynced: isSynced)
        }
    }

    /// A hash of the value that a life holds; zero when it holds none.
    func contentHash(of key: Int, heldBy life: MemberLife) -> UInt64 {
        let (bytes, slot) = keys[key]
        let value = life.replica.store.withStoredEntry(forKey: bytes.span, in: slot) { metadata, stored in
            self.value(of: metadata, stored)
        }
        return (value ?? nil).map(Self.contentHash) ?? 0
    }

    static func contentHash(of value: [UInt8]) -> UInt64 {
        var digest = RunDigest()
        digest.combine(value.span)
        return digest.value
    }

    /// Notes whether a read that begins now must find its key.
    func notePresence(for operation: OperationRecord, _ context: inout OperationContext, in world: World) {
        noteStores(of: world)
        let copies = readableHoldings(of: operation.key, in: world)
        let versions = copies.compactMap(\.version)
        let newest = versions.max()
        context.isPresent = copies.contains { $0.version == newest && $0.isLive }
        (context.oldestVersion, context.newestVersion) = (versions.min(), newest)
        context.holders = copies.filter { $0.version != nil }.map(\.member)
        context.earliestExpiry = copies.compactMap(\.expiry).min() ?? .maximum
        context.evictionCount = evictionCount(of: operation.key)
        context.isEvicted =
            versions.min().map { hasEvicted($0, of: operation.key, among: copies, in: world) } ?? false
        // A copy that only a former owner has left does not make a key present that its owners have evicted.
        if context.isEvicted, !copies.contains(where: { $0.isOwner && $0.isLive }) {
            context.isPresent = false
        }
        context.membersWithoutKey = membersWithoutPresentKey(operation, among: copies, in: world)
    }

    /// Judges a read of a key that was present at its beginning.
    ///
    /// A read counts as excused whenever "missing" would have passed, even if it found the entry. The exception is a hit
    /// on a key that some owner has evicted, which is no case at all.
    func checkPresence(for operation: OperationRecord, in world: World) {
        let context = operation.context
        guard context.isPresent, let oldest = context.oldestVersion else { return }
        guard !context.isEvicted || operation.answer == .missing else { return }
        guard context.membersWithoutKey != nil else { return excuse(.miss, in: world) }
        guard operation.answer == .missing else { return report(.miss, nil, in: world) }
        noteStores(of: world)
        let copies = readableHoldings(of: operation.key, in: world)
        let finding = MissChecker().check(
            key: operation.key, wasSurelyPresent: true,
            isSurelyPresent: context.evictionCount == evictionCount(of: operation.key)
                && membersWithoutPresentKey(operation, among: copies, in: world) != nil,
            wasRemoved: world.history.mayBeRemoved(operation.key, from: oldest, at: horizon(world)))
        guard let finding else { return excuse(.miss, in: world) }
        report(.miss, "\(finding): \(copies.filter { $0.isOwner || $0.version != nil })", in: world)
    }

    /// What the members hold that a read may ask: former owners are asked only when an owner lacks the key, or under a fault.
    private func readableHoldings(of key: Int, in world: World) -> [Holding] {
        let all = holdings(of: key, in: world, withContents: false)
        let owners = all.filter(\.isOwner)
        let areEnough = !owners.isEmpty && owners.allSatisfy { $0.version != nil }
        return areEnough && world.model.windows.isHealthy(since: world.now) ? owners : all
    }

    /// Whether a member that may be asked for a key lacks it, and may have evicted `version`.
    private func hasEvicted(_ version: Version, of key: Int, among holdings: [Holding], in world: World)
        -> Bool
    {
        let isHealthy = world.model.windows.isHealthy(since: world.now)
        return holdings.contains { holding in
            guard holding.version == nil, holding.isOwner || !isHealthy,
                let life = world.members[holding.member].life
            else { return false }
            return mayHaveEvicted(version.timestamp, of: key, life)
        }
    }

    /// Who does not hold the key, if the member that takes a read cannot rightly call it missing.
    private func membersWithoutPresentKey(
        _ operation: OperationRecord, among holdings: [Holding], in world: World
    ) -> [Int]? {
        guard let reader = world.members[operation.member].life else { return nil }
        let table = reader.replica.ownership.table
        // Nothing is served past its expiry on the reader's own clock, whatever the holders' clocks say.
        let wall = world.members[operation.member].wall(at: world.now)
        guard wall < operation.context.earliestExpiry,
            !holdings.contains(where: { ($0.expiry ?? .maximum) <= wall })
        else { return nil }
        // Who was given the key during the read may have settled before that, and have said rightly that there is none.
        let before = operation.context.membersWithoutKey ?? []
        let wasGiven = holdings.contains { $0.isSynced && $0.version != nil && before.contains($0.member) }
        guard !wasGiven else { return nil }
        // Nor is it wrong who had to drop the entry for lack of room, or who is told of one that is being given up. The dropped
        // version may be the oldest: others may hold a newer one that has yet to arrive.
        let versions = holdings.compactMap(\.version)
        let isHealthy = world.model.windows.isHealthy(since: operation.begunAt)
        // For a read that names a write, what is older counts as nothing.
        if case .read(_, _, let floor?) = operation.request, versions.contains(where: { $0 < floor }) {
            return nil
        }
        guard let newest = versions.max(), let oldest = versions.min(), !mayBeGivenUp(newest, in: world),
            // An owner that has left may have handed the slot over without the key.
            !hasAnybodyEvicted(oldest.timestamp, of: operation.key, in: world)
        else { return nil }
        // On a healthy cluster every owner has an entry after the replication delay, or asks for it. Under faults that holds
        // for what all owners once had, while one of them is left and nobody has given it up: a new owner must wait for it.
        let isInherited =
            returns[operation.key] == newest && splits.isWhole(since: oldest.timestamp.wall)
            && holdings.contains { $0.isOwner && $0.version != nil }
        let mayLag =
            !(isHealthy || isInherited)
            || oldest.timestamp.wall + ModelChecker.replicationDelay + world.scenario.clockSpread > wall
        let isSurelyPresent = MissChecker().isSurelyPresent(holdings, mayLag: mayLag) { index in
            guard let id = world.members[index].life?.id, table.index(of: id) != nil else { return false }
            // A write during the read does not show that the key was there before it, if its holders were declared dead meanwhile.
            if let known = operation.context.newestVersion, !operation.context.holders.contains(index),
                holdings.contains(where: { $0.member == index && $0.version.map { $0 > known } == true })
            {
                return false
            }
            return reader.returnTimes[id].map { $0 < operation.begunAt } ?? true
        }
        return isSurelyPresent ? holdings.filter { $0.version == nil }.map(\.member) : nil
    }
}
