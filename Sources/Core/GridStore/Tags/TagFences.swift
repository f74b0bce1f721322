private import GridCollections
package import GridVersioning
private import Synchronization

/// For each tag and namespace the stamp of its latest invalidation; readers take no lock.
///
/// A fence stays until it is *collected*, because no entry below it is left anywhere. If too many wait for that, the oldest are
/// *forgotten*: tags hash to buckets, and a forgotten fence raises the floor of its bucket. A floor counts for every tag of the bucket,
/// so forgetting causes misses and never a stale value. Namespaces have buckets of their own.
package final class TagFences: Sendable {
    /// One fence in the form that members exchange.
    package struct Fence: Hashable, Sendable {
        enum Kind: Int, CaseIterable {
            case tag, namespace, floor
        }

        /// A ``TagID``; for a floor, any number that leads to its bucket.
        package let tag: UInt64
        package let stamp: HybridTimestamp
        package let isFloor: Bool

        package init(tag: UInt64, stamp: HybridTimestamp, isFloor: Bool = false) {
            self.tag = tag
            self.stamp = stamp
            self.isFloor = isFloor
        }

        var kind: Kind { isFloor ? .floor : tag & 1 == 1 ? .namespace : .tag }

        fileprivate var key: UInt64 { isFloor ? TagFences.floorKey(of: tag) : tag }
    }

    /// How many of the latest fences of tags are never forgotten.
    package static var rememberedTagCount: Int { 100_000 }

    private let index = FenceIndex()
    private let latest = Atomic<UInt64>(0)
    private let latestFloor = Atomic<UInt64>(0)
    private let latestCollected = Atomic<UInt64>(0)
    private let changeCount = Atomic<UInt64>(0)
    private let floorRiseCount = Atomic<UInt64>(0)
    /// The latest basis seen with each tag; tags are hashed to these cells, and may share one.
    private let bases = InlineArray<512, Atomic<UInt64>> { _ in Atomic(0) }
    /// The latest basis of a load whose tags are not known before its end.
    private let openBasis = Atomic<UInt64>(0)
    /// Its lock also serialises all changes to the index.
    private let log = Locked(FenceLog())

    package init() {}

    /// Changes whenever a fence rises, or a sweep is asked for; zero before the first fence.
    package var revision: UInt64 { changeCount.load(ordering: .acquiring) }

    /// How many fences there are.
    package var count: Int { log.withLock { $0.count } }

    /// How often a floor has risen, because this member or another one has forgotten a fence.
    package var forgottenCount: UInt64 { floorRiseCount.load(ordering: .relaxed) }

    /// How much memory the fences take.
    package var byteCount: Int { index.byteCount + log.withLock { $0.byteCount } }

    /// The position of the latest rise in the ``FenceLog``.
    package var position: UInt64 { log.withLock { $0.end } }

    var hasCollected: Bool { latestCollected.load(ordering: .acquiring) != 0 }

    // MARK: Reading

    /// Whether an entry with this label is invalidated.
    package func covers(_ label: EntryLabel) -> Bool {
        label.basis != .zero && label.tags.contains { covers($0.rawValue, asOf: label.basis.packed) }
    }

    /// Whether a value may be invalidated that has been outside the store since its basis, where no sweep could find it.
    package func mayCover(loaded label: EntryLabel) -> Bool {
        covers(label)
            || !label.tags.isEmpty && label.basis != .zero
                && label.basis.packed <= latestCollected.load(ordering: .acquiring)
    }

    /// Whether an entry with this stored label is invalidated.
    @inline(__always)
    func covers(_ label: StoredLabel) -> Bool {
        let basis = label.basis
        guard basis <= latest.load(ordering: .acquiring) else { return false }
        for index in 0..<label.tagCount where covers(label.tag(index), asOf: basis) {
            return true
        }
        return false
    }

    /// A floor rises before its fences go, so a reader that no longer finds its tag finds the floor.
    @inline(__always)
    private func covers(_ tag: UInt64, asOf basis: UInt64) -> Bool {
        index.stamp(of: tag) >= basis
            || _slowPath(basis <= latestFloor.load(ordering: .acquiring)) && floor(of: tag) >= basis
    }

    /// Up to `limit` fences that have risen after `position`, and the position up to which they are complete.
    package func fences(after position: UInt64 = 0, limit: Int = .max) -> (fences: [Fence], end: UInt64) {
        log.withLock { log in
            let records = log.records(after: position)
            let end = records.dropFirst(limit).first.map { $0.position - 1 } ?? log.end
            return (records.prefix(limit).map(\.fence).filter(isCurrent), end)
        }
    }

    // MARK: Bases

    /// Notes that a value with these tags is current as of `basis`.
    package func note(basis: HybridTimestamp, of tags: [TagID]) {
        for tag in tags { note(basis: basis.packed, of: tag.rawValue) }
    }

    /// Notes the basis of a stored label for each of its tags.
    func note(_ label: StoredLabel) {
        for index in 0..<label.tagCount { note(basis: label.basis, of: label.tag(index)) }
    }

    /// Notes that a value which may get any tag is current as of `basis`.
    package func noteForAllTags(basis: HybridTimestamp) {
        openBasis.max(basis.packed, ordering: .sequentiallyConsistent)
    }

    /// An upper bound on the basis of every value with one of these tags that was stored or loaded on this node.
    package func latestBasis(of tags: [TagID]) -> HybridTimestamp {
        let stamps = tags.map { bases[Int($0.rawValue >> 55)].load(ordering: .sequentiallyConsistent) }
        return HybridTimestamp(packed: stamps.reduce(openBasis.load(ordering: .sequentiallyConsistent), max))
    }

    private func note(basis: UInt64, of tag: UInt64) {
        bases[Int(tag >> 55)].max(basis, ordering: .sequentiallyConsistent)
    }

    // MARK: Raising

    /// Blocks changes to the fences until `body` returns; `body` may only call `covers` and note bases.
    package func freeze(during body: () -> Void) { log.withLock { _ in body() } }

    /// Joins a fence with those that are known; returns whether that has changed anything.
    @discardableResult
    package func raise(_ fence: Fence) -> Bool {
        guard fence.stamp != .zero, fence.tag != 0 else { return false }
        return log.withLock { log in
            guard raise(fence, in: &log) else { return false }
            // Forgetting rebuilds the index, so it waits for a batch.
            if log.count(of: .tag) > Self.rememberedTagCount * 5 / 4 {
                forget(
                    .tag, keeping: Self.rememberedTagCount, before: HybridTimestamp(packed: .max), in: &log)
            }
            return true
        }
    }

    private func raise(_ fence: Fence, in log: inout FenceLog) -> Bool {
        let (stamp, known) = (fence.stamp.packed, index.stamp(of: fence.key))
        guard stamp > known, stamp > floor(of: fence.tag) else { return false }
        latest.max(stamp, ordering: .releasing)
        if fence.isFloor {
            latestFloor.max(stamp, ordering: .releasing)
            floorRiseCount.add(1, ordering: .relaxed)
        }
        log.append(fence, isNew: known == 0)
        if log.count > index.capacity { rebuildIndex(from: log) } else { index.set(stamp, of: fence.key) }
        if log.isSparse { log.keep { isCurrent($0.fence) } }
        changeCount.add(1, ordering: .releasing)
        return true
    }

    // MARK: Dropping

    /// Has every shard sweep again; returns the revision to pass to ``LabelledEntries/hasSwept(since:)``.
    package func askForSweep() -> UInt64 { changeCount.add(1, ordering: .releasing).newValue }

    /// Drops the fences that have not risen after `position`.
    ///
    /// - Precondition: no entry that they cover is left, and none can arrive.
    package func collect(upTo position: UInt64) {
        log.withLock { log in
            for record in log.records.lazy.prefix(while: { $0.position <= position }) {
                latestCollected.max(record.fence.stamp.packed, ordering: .releasing)
            }
            log.keep { $0.position > position && isCurrent($0.fence) }
            rebuildIndex(from: log)
        }
    }

    /// Forgets the fences of namespaces that are older than `bound`, and not among the latest `count`.
    package func forgetNamespaces(keeping count: Int, before bound: HybridTimestamp) {
        log.withLock { forget(.namespace, keeping: count, before: bound, in: &$0) }
    }

    private func forget(
        _ kind: Fence.Kind, keeping count: Int, before bound: HybridTimestamp, in log: inout FenceLog
    ) {
        let excess = log.count(of: kind) - count
        guard excess > 0 else { return }
        let old = log.records.map(\.fence).filter { $0.kind == kind && $0.stamp < bound && isCurrent($0) }
        guard !old.isEmpty else { return }
        for fence in old.sorted(by: { $0.stamp < $1.stamp }).prefix(excess) {
            _ = raise(Fence(tag: fence.tag, stamp: fence.stamp, isFloor: true), in: &log)
        }
        log.keep {
            isCurrent($0.fence) && ($0.fence.isFloor || $0.fence.stamp.packed > floor(of: $0.fence.tag))
        }
        rebuildIndex(from: log)
    }

    // MARK: The index

    private func isCurrent(_ fence: Fence) -> Bool { index.stamp(of: fence.key) == fence.stamp.packed }

    private func rebuildIndex(from log: FenceLog) {
        index.replace(
            with: log.records.lazy.map { (key: $0.fence.key, stamp: $0.fence.stamp.packed) }, count: log.count
        )
    }

    @inline(never)
    private func floor(of tag: UInt64) -> UInt64 { index.stamp(of: Self.floorKey(of: tag)) }

    /// The key of a floor in the index, which a tag shares as rarely as that of another tag.
    ///
    /// The division into buckets is part of the protocol, and of the snapshot format.
    private static func floorKey(of tag: UInt64) -> UInt64 {
        let bucket = (tag & 1 == 1 ? 0 : 1 + (tag >> 8) % 255) << 7 | (tag >> 1) & 127
        return (bucket + 1) &* 0xD6E8_FEB8_6659_FD93
    }
}
