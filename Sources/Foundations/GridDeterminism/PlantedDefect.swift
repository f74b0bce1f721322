/// A mistake that is made on purpose, so that the simulator can show that it finds it.
///
/// No defect exists in a normal build: ``isPlanted`` is the constant `false` there, and the optimiser removes what
/// depends on it. A build with `-Xswiftc -DGRID_PLANTED_DEFECTS` makes the one that its task names.
@usableFromInline
package enum PlantedDefect: String, Hashable, Sendable, CaseIterable {
    /// A clock learns nothing from the stamps of others.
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
    /// A store serves entries whose time has come.
    case servedAfterExpiry = "served-after-expiry"
    /// Owners compare entries whose time has come, which each of them removes at a moment of its own.
    case digestOfExpired = "digest-of-expired"
    /// An owner forgets that it has evicted something, and gets it back.
    case evictionRefill = "eviction-refill"
    /// A member forgets what it owned before the new owners have it.
    case earlyCleanup = "early-disposal"
    /// A member that hears that it is suspected says nothing.
    case unrefutedSuspicion = "unrefuted-suspicion"
    /// A watermark takes no notice of what waits for the owner.
    case blindWatermark = "blind-watermark"
    /// A member that was away for very long keeps what others may have deleted.
    case keptAfterAbsence = "kept-after-absence"
    /// A write that depends on nothing is stamped where it arrives.
    case unorderedWrite = "unordered-write"
    /// A delete that finds nothing at the primary asks nobody and leaves no tombstone.
    case skippedTombstone = "skipped-tombstone"
    /// A primary that has evicted takes its misses for true.
    case trustedMiss = "trusted-miss"
    /// The entry node acknowledges a change without applying it to its own copy.
    case unappliedOwnWrite = "unapplied-own-write"
    /// A new primary decides without asking anybody.
    case hastyTakeover = "hasty-takeover"
    /// A flush stays at the member that was asked.
    case localFlush = "local-flush"
    /// A change that waited at a paused primary gets a fresh stamp.
    case lateOrder = "late-order"
    /// A new owner takes its misses for true at once.
    case prematureSettling = "premature-settling"
    /// A loader does not wait for the holder of a lease.
    case sharedLease = "shared-lease"
    /// A loader stores its result whatever has happened to the key meanwhile.
    case unconditionalFill = "unconditional-fill"
    /// An invalidation ends after one round, although a member's clock is ahead of its fence.
    case hastyInvalidation = "hasty-invalidation"
    /// Watchers are not told that an owner has gone or is silent.
    case silentGap = "silent-gap"
    /// Messages and change events do not wait for the writes before them.
    case earlyNotice = "early-notice"
    /// A join of two collections keeps only the newer one.
    case newerSideOnly = "newer-side-only"
    /// Every change of a large collection sends all of it.
    case wholeCollection = "whole-collection"
    /// A change of a single key takes no notice of locks.
    case ignoredLock = "ignored-lock"
    /// A lock lasts until it is released.
    case endlessLock = "endless-lock"
    /// News leaves a reservation in the near cache, so an answer that it has overtaken is kept.
    case keptReservation = "kept-reservation"
    /// Near copies go on serving after news was lost.
    case ignoredNewsGap = "ignored-news-gap"
    /// Near copies go on serving when their owner is not heard any more.
    case endlessCopyLease = "endless-copy-lease"
    /// An owner evicts an entry, and does not tell those who keep copies.
    case unrecalledCopy = "unrecalled-copy"
    /// A save does not read its parts back, and so keeps damaged ones.
    case uncheckedPart = "unchecked-part"
    /// A save removes snapshots that it does not descend from.
    case displacedSnapshot = "displaced-snapshot"
    /// Flushes reach the disk only with the next snapshot.
    case unsavedFence = "unsaved-fence"
    /// An earlier snapshot supplies keys that have changed since.
    case refilledChange = "refilled-change"
    /// A cluster serves, and leaves its snapshot marked as clean.
    case foreverClean = "forever-clean"

    #if GRID_PLANTED_DEFECTS
        /// The defect of this task and its children.
        @TaskLocal package static var active: PlantedDefect?

        /// Whether the mistake is to be made.
        package var isPlanted: Bool { Self.active == self }
    #else
        /// Whether the mistake is to be made: never.
        @inlinable
        package var isPlanted: Bool { false }
    #endif
}
