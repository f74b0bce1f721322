package import GridDeterminism
package import GridIdentity

/// Keeps checks from having a slot compared again at once, when that has taken traffic in proportion to its size.
///
/// The digests of a large slot differ in nearly every check, by evictions or by writes in flight. Comparisons for other reasons do not wait.
package struct ComparisonPause: Sendable {
    /// Half of the 60 checks in which every slot with evictions has a turn, so that a paused slot is still compared in each
    /// round.
    private static let maximumCheckCount = 30
    /// How many listed keys make the pause one check longer.
    private static let keysPerCheck = 50_000

    let slot: KeySlot
    /// When the comparison began.
    let comparedAt: WallTime
    /// How many more checks skip the slot.
    var checkCount: Int

    /// Makes the pause after a comparison of `keyCount` keys that found nothing to repair; a suspicion ends it.
    package init(of slot: KeySlot, keyCount: Int, comparedAt: WallTime) {
        (self.slot, self.comparedAt) = (slot, comparedAt)
        checkCount = min(1 + keyCount / Self.keysPerCheck, Self.maximumCheckCount)
    }
}
