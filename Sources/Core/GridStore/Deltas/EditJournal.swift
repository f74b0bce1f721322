import GridDeterminism
import GridVersioning

/// Which bytes the latest edits of a shard's large strings have changed, so that only those are replicated.
///
/// It is written within the lock of the edit, so it describes every version that a sender can find, in whatever order threads fill
/// the outboxes. Once a record is lost, the whole value is sent.
struct EditJournal {
    private struct Record {
        let keyHash: UInt64
        /// The version that was edited; in the further records of an edit of several ranges it equals ``version``.
        let base: Version
        let version: Version
        let range: Range<UInt32>
    }

    private static var recordCounts: ClosedRange<Int> { 64...16_384 }
    /// An edit that waits longer for a slow link is sent as the whole value.
    private static var retention: Duration { .seconds(5) }

    private var records: [Record] = []

    /// Notes that `version` of a value of `byteCount` bytes is `base` with `pieces`.
    @inline(never)
    mutating func note(
        _ pieces: [ValuePiece], ofKey key: KeyFingerprint, from base: Version, to version: Version,
        byteCount: Int
    ) {
        // To grow beyond the size of the value would cost more than it saves.
        let limit = min(
            max(byteCount / MemoryLayout<Record>.stride, Self.recordCounts.lowerBound),
            Self.recordCounts.upperBound)
        for index in 0..<max(pieces.count, 1) {
            if records.count >= max(limit, records.capacity) { records.removeFirst(records.count / 2) }
            let range = pieces.isEmpty ? 0..<0 : pieces[index].range
            records.append(
                Record(
                    keyHash: key.hash, base: index == 0 ? base : version, version: version,
                    range: UInt32(range.lowerBound)..<UInt32(range.upperBound)))
        }
    }

    /// The ranges edited between `version` and `base`, or the returned earlier base; `nil` unless all are recorded and by one member.
    ///
    /// - Complexity: O(records since `base`).
    func edits(ofKey key: KeyFingerprint, from base: Version, to version: Version) -> (
        base: Version, ranges: [Range<Int>]
    )? {
        var (reached, ranges, index) = (version, [Range<Int>](), records.count)
        while base < reached {
            guard index > 0, reached.origin == version.origin else { return nil }
            index -= 1
            let record = records[index]
            guard record.keyHash == key.hash, record.version == reached else { continue }
            if !record.range.isEmpty {
                ranges.append(Int(record.range.lowerBound)..<Int(record.range.upperBound))
            }
            reached = record.base
        }
        return (reached, ranges)
    }

    mutating func forgetOld(at now: WallTime) {
        func isOld(_ record: Record) -> Bool { record.version.timestamp.wall + Self.retention <= now }
        // Unlike `removeAll(where:)`, a new array gives the memory back.
        if records.contains(where: isOld) { records = records.filter { !isOld($0) } }
    }
}
