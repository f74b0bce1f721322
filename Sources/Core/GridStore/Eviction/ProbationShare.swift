/// The share of a shard's memory above which newcomers are evicted instead of promoted entries.
///
/// It grows when reads miss newcomers that were evicted, and shrinks when they miss promoted entries.
struct ProbationShare {
    private static var whole: Int { 1 << 30 }
    /// The S3-FIFO paper (see ``Probation``) found a tenth to be best for most workloads.
    private static var minimum: Int { whole / 10 }
    /// LRU keeps an entry until its first read for at most half of its memory, and ``Reprieves`` need a quarter for the hand.
    private static var maximum: Int { whole / 10 * 6 }
    /// By how many entries a miss moves the share; with equal steps a loop over more keys than fit would lose hits.
    private static var steps: (up: Int, down: Int) { (4, 8) }

    private var share = Self.minimum

    /// Whether misses have raised it by more than a tenth.
    var isRaised: Bool { share > Self.minimum / 10 * 11 }

    func byteCount(of limitInBytes: Int) -> Int { limitInBytes / 1_024 * (share / (Self.whole / 1_024)) }

    mutating func adapt(to misses: EvictionSample.Misses, entryCount: Int) {
        let change = misses.newcomerCount * Self.steps.up - misses.promotedCount * Self.steps.down
        let moved = min(max(change, -entryCount), entryCount) * Self.whole / max(1, entryCount)
        share = min(max(share + moved, Self.minimum), Self.maximum)
    }
}
