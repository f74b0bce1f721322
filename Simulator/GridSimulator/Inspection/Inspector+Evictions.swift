import GridDeterminism
import GridNode
import GridSimulatedCluster
import GridStore
import GridVersioning

/// What stores may have dropped for lack of room, and nothing else is excused by it.
extension Inspector {
    /// A copy of a key as it was last seen at a member.
    struct Sighting {
        let version: Version
        /// Which of the member's lives held it.
        let life: Int
        /// What the clock of that life had come to.
        let clock: HybridTimestamp
    }

    /// Whether a life may have dropped a version of a key, or a newer one, for lack of room.
    ///
    /// It then evicted from the key's slot, and lacked room after it was last seen to hold that version, or, if it never
    /// was, after the version was made.
    func mayHaveEvicted(_ version: HybridTimestamp, of key: Int, _ life: MemberLife) -> Bool {
        guard let evicted = life.latestEvictionStamp else { return false }
        let slot = keys[key].slot
        guard
            max(life.evictions[slot].clock, life.evictions[slot].clockOfTombstone) >= version
                || life.replica.store.evictedStamp(in: slot) >= version.packed
        else { return false }
        // A tombstone that stands for an evicted version is the result of an eviction, so it is no evidence against one.
        guard let sighting = sightings[key, life.member], sighting.life == life.number,
            sighting.version.timestamp >= version, !sighting.version.standsForLoss
        else { return version <= evicted }
        return sighting.clock <= evicted
    }

    /// Whether any life, over or not, may have dropped a version of a key for lack of room.
    func hasAnybodyEvicted(_ version: HybridTimestamp, of key: Int, in world: World) -> Bool {
        noteStores(of: world)
        return lives.contains { mayHaveEvicted(version, of: key, $0) }
    }

    /// Whether any life may have dropped a write for lack of room.
    func hasAnybodyEvicted(_ write: SurvivalChecker.AcknowledgedWrite, in world: World) -> Bool {
        hasAnybodyEvicted(write.stamp, of: write.key, in: world)
    }

    /// Whether owners may hold no value in place of a write: it was removed, or a newer one was evicted before it was
    /// replicated, which leaves them a tombstone.
    func mayBeGone(_ write: SurvivalChecker.AcknowledgedWrite, in world: World) -> Bool {
        world.history.mayBeGone(write.operation, at: horizon(world)) || hasAnybodyEvicted(write, in: world)
    }

    /// How many entries of a key's slot all stores have dropped up to this moment.
    func evictionCount(of key: Int) -> UInt64 {
        UInt64(lives.reduce(0) { $0 + $1.evictions[keys[key].slot].count })
    }

    /// The living processes that held a write or something newer of its slot, and dropped that for lack of room.
    func lives(thatEvicted write: SurvivalChecker.AcknowledgedWrite, in world: World) -> [Int] {
        world.members.compactMap { member in
            guard let life = member.life, mayHaveEvicted(write.stamp, of: write.key, life) else { return nil }
            let isDropped =
                life.storeStatistics.digestByteCount == 0
                || life.replica.store.evictedStamp(in: keys[write.key].slot) >= write.stamp.packed
            return isDropped ? index(of: life) : nil
        }
    }

    func noteStores(of world: World) {
        for member in world.members { member.life?.noteStoreStatistics() }
    }

    /// Whether a life may lack for good what others have of a key: a store does not get back what it has dropped.
    func isUneven(_ key: Int, at life: MemberLife, in world: World) -> Bool {
        guard life.hasLackedRoom else { return false }
        return !world.scenario.comparesCopies || life.storeStatistics.digestByteCount == 0
            || life.replica.store.evictedStamp(in: keys[key].slot) != 0
    }
}
