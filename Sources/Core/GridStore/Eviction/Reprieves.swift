import GridCollections

/// Keeps an entry that may be a lock or a counter at least as long as LRU would, even if it is never read.
///
/// Eviction skips such an entry three times (its *reprieves*), so the CLOCK hand completes two rounds after its last use. By then
/// every entry that was last used before it is gone: the first round clears its reference bit, and the second one evicts it.
///
/// A counter is recognised by its value, and a lock by ``EntryMetadata/isClaimed``. Locks in collections lack that
/// flag. So any small entry qualifies whose *shape* (size or kind, and whether it expires) is rare among eviction candidates. A scan of small
/// values has a common shape, and gets no reprieves.
struct Reprieves {
    /// The largest entry that is taken for a lock.
    static var maximumLockByteCount: Int { 1_024 }
    /// Up to so many granules each size of string is a shape; beyond that, seven sizes share one.
    private static var exactGranuleCount: Int { 21 }
    /// A shape is rare while it and all rarer ones have no more than one in so many of the bytes that the limit allows.
    private static var rarity: Int { 128 }

    /// The granules of recent eviction candidates, by shape and in total; all are halved when the total exceeds the limit.
    private var granuleCounts = SIMD64<Int32>.zero
    private var totalGranuleCount = 0

    /// Returns whether to skip a live value that is due for eviction, and counts the reprieve in its marks.
    mutating func grant(to entry: Entry, limitInBytes: Int) -> Bool {
        let count = entry.reprieveCount
        guard count == 0 ? isDue(to: entry, limitInBytes: limitInBytes) : count < 3 else { return false }
        entry.setReprieveCount(count + 1)
        return true
    }

    private mutating func isDue(to entry: Entry, limitInBytes: Int) -> Bool {
        if entry.marks.contains(.claimed) || entry.isCounter { return true }
        let granules = SizeClasses.granules(forByteCount: entry.byteCount)
        let limit = SizeClasses.granules(
            forByteCount: min(limitInBytes, StoreConfiguration.maximumShardByteCount))
        totalGranuleCount += granules
        if totalGranuleCount > limit {
            granuleCounts &>>= 1
            totalGranuleCount /= 2
        }
        guard let shape = Self.shape(of: entry, granules: granules) else { return false }
        granuleCounts[shape] += Int32(granules)
        let own = granuleCounts[shape]
        return own <= limit / Self.rarity
            && granuleCounts.replacing(with: 0, where: granuleCounts .> own).wrappedSum() <= limit
                / Self.rarity
    }

    /// Tells small entries apart by whether they expire, and by the size of a string or the kind of a collection.
    private static func shape(of entry: Entry, granules: Int) -> Int? {
        guard entry.byteCount <= maximumLockByteCount else { return nil }
        let size = min(granules, exactGranuleCount + (granules - exactGranuleCount) / 7)
        return 2 * (entry.collectionKind.map { 32 - Int($0.rawValue) } ?? size) + (entry.expires ? 1 : 0)
    }
}

extension Entry {
    /// Whether the value is an integer, or a hash of which half of the first few values are; its shard must be locked.
    fileprivate var isCounter: Bool {
        // Safe because the lock keeps the bytes in place.
        if isRawValue { return Int64(decimal: unsafe storedBytes.span) != nil }
        if isLabelledRawValue {
            let value = unsafe label.rawValue
            return Int64(decimal: unsafe value.span) != nil
        }
        return collectionKind == .hash && withCollection { $0.beginsWithIntegers } == true
    }
}

extension CollectionBody {
    fileprivate var beginsWithIntegers: Bool {
        var (recordCount, balance) = (0, 0)
        header.elements.visit(in: memory) { record in
            if let value = element(of: record).value {
                balance += value.withSpan { Int64(decimal: $0) } == nil ? -1 : 1
            }
            recordCount += 1
            return recordCount < 16
        }
        return balance >= 0
    }
}
