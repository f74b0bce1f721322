import GridCollections
import GridDeterminism
import GridVersioning
private import Synchronization

/// The versions that this node's users have lately written at other members, by the hash of the key; all threads share it.
///
/// It may name a later version than the one that was written, or one for a key that was not written, but never an earlier one. A
/// bucket that is full when the table can grow no more keeps one version for all the keys that it has displaced.
final class WrittenKeys: Sendable {
    private struct Record: Sendable {
        static var vacant: Record { Record(version: .least, tag: 0) }

        var version: Version
        /// Bits of the hash, the lowest of which choose the bucket.
        var tag: UInt32
    }

    private struct Segment: Sendable {
        /// A power of two of buckets; the first record of each stands for the displaced keys.
        var records: [Record] = []

        func bucket(of tag: UInt32) -> Range<Int> {
            let start = (Int(tag) * WrittenKeys.bucketSize) & (records.count - 1)
            return start..<start + WrittenKeys.bucketSize
        }

        /// Adds a record, unless the segment `mayGrow` and a version later than `bound` would be displaced;
        /// returns whether it did.
        mutating func add(_ record: Record, keepingAfter bound: Version, mayGrow: Bool) -> Bool {
            guard !records.isEmpty else { return false }
            let bucket = bucket(of: record.tag)
            var oldest = bucket.lowerBound + 1
            for index in bucket.dropFirst() {
                guard records[index].tag != record.tag else {
                    records[index].version = max(records[index].version, record.version)
                    return true
                }
                if records[index].version < records[oldest].version { oldest = index }
            }
            guard records[oldest].version <= bound || !mayGrow else { return false }
            let displaced = exchange(&records[oldest], with: record).version
            records[bucket.lowerBound].version = max(records[bucket.lowerBound].version, displaced)
            return true
        }

        mutating func grow(keepingAfter bound: Version) {
            let former = exchange(
                &records,
                with: Array(repeating: .vacant, count: max(WrittenKeys.bucketSize, records.count * 2)))
            for index in former.indices where index.isMultiple(of: WrittenKeys.bucketSize) {
                (records[index], records[index + former.count]) = (former[index], former[index])
            }
            for index in former.indices
            where !index.isMultiple(of: WrittenKeys.bucketSize) && former[index].version > bound {
                _ = add(former[index], keepingAfter: bound, mayGrow: false)
            }
        }
    }

    private static var bucketSize: Int { 16 }

    private let segments = InlineArray<16, Locked<Segment>> { _ in Locked(Segment()) }
    private let maximumRecordCount = Atomic(0)
    private let recordCount = Atomic(0)

    init(limitInBytes: Int) { setLimit(limitInBytes) }

    var byteCount: Int { recordCount.load(ordering: .relaxed) * MemoryLayout<Record>.stride }

    func setLimit(_ byteCount: Int) {
        maximumRecordCount.store(byteCount / MemoryLayout<Record>.stride / segments.count, ordering: .relaxed)
    }

    /// Records a version for a key; versions up to `bound` are obsolete, and may be displaced.
    func note(_ version: Version, for hash: UInt64, keepingAfter bound: Version) {
        guard version > bound else { return }
        let record = Record(version: version, tag: UInt32(truncatingIfNeeded: hash))
        let limit = maximumRecordCount.load(ordering: .relaxed)
        segments[segment(of: hash)].withLock { segment in
            while !segment.add(record, keepingAfter: bound, mayGrow: segment.records.count * 2 <= limit) {
                let count = segment.records.count
                segment.grow(keepingAfter: bound)
                recordCount.wrappingAdd(segment.records.count - count, ordering: .relaxed)
            }
        }
    }

    /// The latest version that may have been written to the key, which can be an obsolete one.
    func version(for hash: UInt64) -> Version {
        let tag = UInt32(truncatingIfNeeded: hash)
        return segments[segment(of: hash)].withLock { segment in
            guard !segment.records.isEmpty else { return .least }
            let bucket = segment.bucket(of: tag)
            // The key may have been displaced, and then been recorded again with an earlier version.
            let displaced = segment.records[bucket.lowerBound].version
            let own = segment.records[bucket.dropFirst()].first { $0.tag == tag }?.version ?? .least
            return own >= displaced ? own : displaced.lost
        }
    }

    /// Frees the segments that hold nothing later than `bound`.
    func removeAll(upTo bound: Version) {
        for index in segments.indices where byteCount > 0 {
            segments[index].withLock { segment in
                guard segment.records.allSatisfy({ $0.version <= bound }) else { return }
                recordCount.wrappingSubtract(exchange(&segment.records, with: []).count, ordering: .relaxed)
            }
        }
    }

    private func segment(of hash: UInt64) -> Int { Int(hash >> 32) % segments.count }
}
