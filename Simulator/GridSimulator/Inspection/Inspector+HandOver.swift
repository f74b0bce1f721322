import GridDeterminism
import GridIdentity
import GridMembership
import GridNode
import GridPlacement
import GridSimulatedCluster
import GridStore
import GridVersioning

/// Who has to keep what was acknowledged, once the slots were placed anew or time has passed.
extension Inspector {
    /// Whether all members see each other, and no way between them is blocked.
    func isTogether(_ world: World) -> Bool {
        repairs.agreedSince != nil && world.cluster.network.isWhole(at: world.now)
    }

    /// Looks whether all owners of a key are there: nobody else has to keep what all of them hold, and none of them may go back
    /// behind that.
    func noteOwners(of key: Int, among holdings: [Holding], isTogether: Bool, in world: World) {
        let owners = holdings.filter(\.isOwner)
        guard areAll(owners, in: world) else { return }
        survival.handoff(key, to: versions(owners, in: world), isTogether: isTogether)
        func isAmongMost(_ holding: Holding) -> Bool {
            world.members[holding.member].life?.isAmongMost(of: world) ?? false
        }
        let greaterPart = owners.filter(isAmongMost)
        guard areAll(greaterPart, in: world) else { return }
        if greaterPart.contains(where: { returns.check($0, of: key) != nil }) {
            // All who know better may have been cut off since, and their side may have to yield.
            returns.lose(key, holdings.compactMap(\.version).max(), leaving: holdings.filter(isAmongMost))
        }
        returns.note(key, heldByAll: greaterPart.map(\.version))
    }

    /// Whether there are as many owners as the first of them counts.
    private func areAll(_ owners: [Holding], in world: World) -> Bool {
        guard let life = owners.first.flatMap({ world.members[$0.member].life }) else { return false }
        return owners.count >= life.replica.ownership.table.ownerCount
    }

    /// A life has removed what it held of slots that others own.
    func forgot(_ slots: SlotSet, by life: MemberLife, in world: World) {
        guard let index = index(of: life) else { return }
        for key in 0..<keyCount where slots.contains(keys[key].slot) {
            let others = versions(holdings(of: key, in: world, withContents: false), in: world)
            survival.release(key, by: index, to: others) { hasAnybodyEvicted($0, in: world) }
        }
    }

    /// Looks whether a way is blocked, or a member stands still or stays away.
    func noteDivision(of world: World) {
        let isAnybodyAway = world.members.contains {
            $0.isPaused(at: world.now) || $0.life?.replica.slots.ownedCount == 0
        }
        if isAnybodyAway || !world.cluster.network.isWhole(at: world.now) { dividedSecondCount += 1 }
        contacts.look(at: world, among: lives, at: horizon(world))
    }

    /// A process is about to end: a deletion is lost if no other one runs that can have heard of it.
    ///
    /// That is the same loss as when the last tombstone ends with its process.
    func loseUnheardDeletions(with member: Int, in world: World) {
        contacts.look(at: world, among: lives, at: horizon(world))
        for key in 0..<keyCount {
            guard let version = returns[key], contacts.isUnheard(version, among: lives, without: member)
            else { continue }
            let others = holdings(of: key, in: world, withContents: false).filter { $0.member != member }
            returns.lose(key, version, leaving: others)
        }
    }

    /// Looks whether a life goes on with most members.
    func noteSide(of life: MemberLife, in world: World) {
        let isOutnumbered = !life.isAmongMost(of: world) && !world.cluster.network.isWhole(at: world.now)
        if isOutnumbered || world.members[life.member].isPaused(at: world.now) { life.hasBeenApart = true }
    }

    /// A life has given up what is old, because it was apart from others, or stood still, for too long.
    func gaveUp(_ life: MemberLife, in world: World) {
        guard let index = index(of: life) else { return }
        report(.majority, life.hasBeenApart ? nil : "\(life.id.name) discarded its old entries", in: world)
        carriage.giveUp(by: index, olderThan: world.separationLimit, at: horizon(world))
        gaveUp(.all, by: life, in: world)
        excuseForgottenDeletions(without: life.member, in: world)
    }

    /// A life has given up what is old of some slots.
    ///
    /// What nobody else has is lost then. That must be nothing that the whole cluster had, unless keys were removed and members were
    /// kept from each other for long.
    func gaveUp(_ slots: SlotSet, by life: MemberLife, in world: World) {
        guard let index = index(of: life) else { return }
        let (age, wall) = (world.separationLimit, horizon(world))
        let hasReason =
            .seconds(dividedSecondCount) >= age / 2
            && (0..<keyCount).contains { world.history.mayHaveBeenRemoved($0, since: .zero) }
        for key in 0..<keyCount where slots.contains(keys[key].slot) {
            let holdings = holdings(of: key, in: world, withContents: false)
            survival.release(key, by: index, to: versions(holdings, in: world)) { write in
                (hasReason || !write.isShared) && write.isOlder(than: age, at: wall)
                    || hasAnybodyEvicted(write, in: world)
            }
            if let sighting = sightings[key, life.member], sighting.life == life.number {
                returns.lose(key, sighting.version, leaving: holdings)
            }
        }
    }

    /// A member ends or yields: if no part with most members is left, nobody stands for the deletions that they have forgotten.
    func excuseForgottenDeletions(without member: Int, in world: World) {
        guard
            lives.contains(where: \.hasBeenApart)
                || world.members.contains(where: { $0.isPaused(at: world.now) }),
            !world.members.contains(where: { $0.index != member && $0.life?.isAmongMost(of: world) ?? false })
        else { return }
        for key in 0..<keyCount {
            returns.loseForgotten(key, leaving: holdings(of: key, in: world, withContents: false))
        }
    }

    /// Whether a version is so old that one side of a cluster may give it up, which has been in parts and is not yet together.
    func mayBeGivenUp(_ version: Version, in world: World) -> Bool {
        repairs.agreedSince == nil && version.timestamp.wall + world.separationLimit <= horizon(world)
    }

    /// Which version each life holds.
    private func versions(_ holdings: [Holding], in world: World) -> [(life: Int, version: Version?)] {
        holdings.compactMap { holding in
            world.members[holding.member].life.flatMap(index).map { (life: $0, version: holding.version) }
        }
    }

    /// Checks that nobody who has been no owner for a while still holds a key.
    func checkLeftovers(of key: Int, in world: World) {
        for holding in holdings(of: key, in: world, withContents: false)
        where !holding.isOwner && world.members[holding.member].isInCore {
            guard let life = world.members[holding.member].life,
                life.hasRested(for: Self.cleanupTime, at: world.now),
                !life.node.membershipCondition.isHeldDown
            else { continue }
            report(
                .leftover, holding.version.map { _ in "key-\(key): \(holding), which is not an owner" },
                in: world
            )
        }
    }

    /// How long after the slots were placed, or the last of them was handed over, a former owner has forgotten them.
    private static let cleanupTime = Duration.seconds(30)

    /// Checks that no owner holds a value that all owners had replaced or deleted.
    func checkReturn(of key: Int, among holdings: [Holding], in world: World) {
        for holding in holdings where holding.isOwner && world.members[holding.member].isInCore {
            guard let version = returns[key] else { continue }
            let finding = returns.check(holding, of: key)
            // A process that has ended may have been the only one to know that the member had missed the version.
            if finding != nil, world.model.windows.hasHadFault,
                lives.contains(where: { world.members[$0.member].life !== $0 }),
                hasAnybodyEvicted(version.timestamp, of: key, in: world)
            {
                excuse(.comeback, in: world)
            } else {
                report(.comeback, finding, in: world)
            }
        }
    }

    /// Lets everybody forget what was written so long ago that, if it was removed since, the deletion is forgotten.
    func forgetDeletions(of key: Int, in world: World) {
        let gracePeriod = world.scenario.tombstoneGracePeriod
        let age = world.now.elapsed(since: .zero)
        // A version that is evicted before it is replicated leaves a tombstone, too.
        guard age > gracePeriod,
            world.history.mayHaveBeenRemoved(key, since: .zero) || evictionCount(of: key) > 0
        else { return }
        survival.forget(key, after: gracePeriod, at: horizon(world))
        carriage.forget(key, after: gracePeriod, at: horizon(world))
    }
}

extension World {
    /// How long parts of a cluster may be apart before one of them gives up what is that old.
    var separationLimit: Duration { scenario.tombstoneGracePeriod / 2 }
}

extension MemberLife {
    /// Whether it runs, has placed the slots on more than half of all members, and can reach as many.
    func isAmongMost(of world: World) -> Bool {
        let reachedCount = world.members.count { world.cluster.network.isOpen(from: member, to: $0.index) }
        return min(replica.ownership.table.members.count, reachedCount) * 2 > world.members.count
            && !world.members[member].isPaused(at: world.now)
    }
}
