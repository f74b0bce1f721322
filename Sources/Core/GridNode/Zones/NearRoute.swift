import GridDeterminism
import GridIdentity
import GridReplication
import GridStore
import GridVersioning

/// A request that the nearest owner answers from its own copy, in a cluster with zones.
///
/// This applies to reads of level `one`, and to the writes of concern `local` that do not depend on the current value.
struct NearRoute: Hashable, Sendable {
    /// Whether an owner can answer such a request.
    enum Readiness {
        case ready
        /// The owner has yet to receive the entry node's write.
        case behind
        /// The member is not an owner, has yet to receive the slot, or may have evicted that write.
        case unable
    }

    let owner: UInt16
    /// The version that the owner must hold, at least; `nil` for a plain read that any owner may answer.
    let floor: Version?

    /// The route of a plain read, which goes to `source` if it fills a near copy; `nil` if it is routed as without zones.
    @inline(never)
    static func of(
        readIn slot: KeySlot, _ requirement: RecentWrites.Requirement, preferring source: UInt16?,
        under ownership: Ownership
    ) -> NearRoute? {
        guard !ownership.owns(slot) else { return nil }
        switch requirement {
        case .nothing:
            return (source ?? ownership.nearerOwner(of: slot)).map { NearRoute(owner: $0, floor: nil) }
        case .atLeast(let version):
            return ownership.nearestOwner(of: slot).map { NearRoute(owner: source ?? $0, floor: version) }
        case .primary: return nil
        }
    }

    /// The route of an update; `nil` if the primary must execute it.
    @inline(never)
    static func of(
        _ rule: UpdateRule, _ concern: WriteConcern, key: Span<UInt8>, _ fingerprint: KeyFingerprint,
        under ownership: Ownership,
        at replica: Replica, _ wall: WallTime
    ) -> NearRoute? {
        guard concern == .local, rule.isRead ? !replica.readsFromPrimary : rule.isUnconditional,
            let owner = ownership.nearestOwner(of: fingerprint.slot)
        else { return nil }
        let isLocal = owner == ownership.localIndex
        switch replica.recentWrites.requirement(ofKey: key, fingerprint, at: replica, wall) {
        // The read goes to the primary if this node has already tried its own copy, or if only the primary has its write.
        case _ where rule.isRead && isLocal, .primary where rule.isRead: return nil
        case .atLeast(let version) where rule.isRead || !(isLocal || rule.isBlind || version.standsForLoss):
            return NearRoute(owner: owner, floor: version)
        case .nothing, .atLeast, .primary: return NearRoute(owner: owner, floor: .least)
        }
    }

    /// Whether this node, as the near owner, can serve a request with this `floor`; `update` is `nil` for a plain read.
    ///
    /// An entry that is evicted afterwards causes a miss, as it does for any read.
    static func readiness(
        of replica: Replica, for update: UpdateRule?, ofKey key: Span<UInt8>, in slot: KeySlot,
        atLeast floor: Version
    ) -> Readiness {
        // Read before the store, so that an entry which a handoff delivers in between is not reported as missing.
        let isSynced = replica.isSynced(slot)
        let held = replica.store.metadata(forKey: key, in: slot)?.version
        let isInformed = isSynced || update?.isBlind == true || held != nil && update?.isRead != true
        guard replica.owns(slot), isInformed else { return .unable }
        guard held ?? .least < floor, !replica.store.isFlushed(floor, ofKey: key) else { return .ready }
        return held == nil && floor.timestamp.packed <= replica.store.evictedStamp(in: slot)
            ? .unable : .behind
    }
}
