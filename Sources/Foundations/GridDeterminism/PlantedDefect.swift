/// A deliberate bug that serves to prove that the simulator or a test detects it.
///
/// No defect exists in a normal build: ``isPlanted`` is the constant `false` there, and the optimiser removes what
/// depends on it. A build with `-Xswiftc -DGRID_PLANTED_DEFECTS` enables the one in the task-local value `active`.
@usableFromInline
package enum PlantedDefect: String, Hashable, Sendable, CaseIterable {
    /// The hybrid logical clock ignores the timestamps of other nodes.
    case skippedClockMerge = "skipped-clock-merge"
    /// A read repair gives the entry a stamp of its own.
    case restampedRepair = "restamped-repair"
    /// A sweep removes tombstones without waiting for their grace period.
    case earlyTombstoneCollection = "early-tombstone-collection"
    /// A batch that was not confirmed is not sent again.
    case lostHint = "lost-hint"
    /// A full outbox drops the key instead of marking its slot.
    case silentOverflow = "silent-overflow"
    /// A quorum of writes is half of the owners.
    case wrongQuorumCount = "wrong-quorum-count"
    /// A store serves expired entries.
    case servedAfterExpiry = "served-after-expiry"
    /// Anti-entropy compares expired entries, which each owner removes at a different time.
    case digestOfExpired = "digest-of-expired"
    /// An owner does not record its evictions, so it receives the evicted entries again.
    case evictionRefill = "eviction-refill"
    /// A former owner drops a slot before the new owners have it.
    case earlyCleanup = "early-disposal"
    /// A member does not refute a suspicion of itself.
    case unrefutedSuspicion = "unrefuted-suspicion"
    /// A watermark advances although changes are still waiting to be sent to the owner.
    case blindWatermark = "blind-watermark"
    /// A member that was separated for very long keeps entries that other members may have deleted.
    case keptAfterAbsence = "kept-after-absence"
    /// An unconditional write gets its version at the node where it arrives, instead of at the primary.
    case unorderedWrite = "unordered-write"
    /// A delete that finds nothing at the primary does not ask the other owners, and leaves no tombstone.
    case skippedTombstone = "skipped-tombstone"
    /// A primary treats a miss as proof that the key is absent, although it may have evicted the key.
    case trustedMiss = "trusted-miss"
    /// The entry node acknowledges a change without applying it to its own copy.
    case unappliedOwnWrite = "unapplied-own-write"
    /// A new primary executes writes without first querying the other owners.
    case hastyTakeover = "hasty-takeover"
    /// A flush is applied only at the member that received it.
    case localFlush = "local-flush"
    /// A write whose deadline passed at a paused primary is still executed, with a fresh timestamp.
    case lateOrder = "late-order"
    /// A new owner treats a slot as synced, and trusts its misses, before it has received the slot.
    case prematureSettling = "premature-settling"
    /// A loader does not wait for the holder of a lease.
    case sharedLease = "shared-lease"
    /// A loader stores its result whatever has happened to the key meanwhile.
    case unconditionalFill = "unconditional-fill"
    /// An invalidation ends after one round, although a member's clock is ahead of its fence.
    case hastyInvalidation = "hasty-invalidation"
    /// Watchers get no gap event when an owner has gone or is silent.
    case silentGap = "silent-gap"
    /// Messages and change events do not wait for the writes before them.
    case earlyNotice = "early-notice"
    /// A member delivers the messages of a batch again when that arrives twice.
    case repeatedMessage = "repeated-message"
    /// A join of two collections keeps only the newer one.
    case newerSideOnly = "newer-side-only"
    /// Every change of a large collection sends all of it.
    case wholeCollection = "whole-collection"
    /// A change of a single key takes no notice of locks.
    case ignoredLock = "ignored-lock"
    /// A lock lasts until it is released.
    case endlessLock = "endless-lock"
    /// An invalidation leaves a reservation in the near cache, so a stale reply that it has overtaken is cached.
    case keptReservation = "kept-reservation"
    /// Near copies are still served after invalidations were lost.
    case ignoredInvalidationGap = "ignored-news-gap"
    /// Near copies are still served after their owner has fallen silent.
    case endlessCopyLease = "endless-copy-lease"
    /// An owner evicts an entry without notifying the nodes that hold near copies of it.
    case unrecalledCopy = "unrecalled-copy"
    /// A save does not read its parts back, and so keeps damaged ones.
    case uncheckedPart = "unchecked-part"
    /// A save removes snapshots that it does not descend from.
    case displacedSnapshot = "displaced-snapshot"
    /// Flushes reach the disk only with the next snapshot.
    case unsavedFence = "unsaved-fence"
    /// An earlier snapshot supplies keys that have changed since.
    case refilledChange = "refilled-change"
    /// A cluster starts serving without marking its clean snapshot as outdated.
    case foreverClean = "forever-clean"
    /// A joiner hands off the slots that it has just gained. That only wastes work, so a unit test finds it.
    case eagerJoiner = "eager-joiner"
    /// A joiner does not pass on the entries that it was given before its first placement; a unit test finds it.
    case keptEarlyEntries = "kept-early-entries"

    #if GRID_PLANTED_DEFECTS
        /// The defect of this task and its children.
        @TaskLocal package static var active: PlantedDefect?

        /// Whether this defect is enabled.
        package var isPlanted: Bool { Self.active == self }
    #else
        /// Whether this defect is enabled, which it never is in a normal build.
        @inlinable
        package var isPlanted: Bool { false }
    #endif
}
