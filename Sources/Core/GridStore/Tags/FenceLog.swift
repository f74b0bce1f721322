/// The fences of a store in the order in which they rose there.
///
/// Each rise has a position, counted from 1. Whoever passes fences on remembers a position, and asks for those after it.
struct FenceLog: Sendable {
    struct Record: Sendable {
        let position: UInt64
        let fence: TagFences.Fence
    }

    /// A fence that has risen again has several records until the next ``keep(where:)``.
    private(set) var records: [Record] = []
    /// The position of the latest rise.
    private(set) var end: UInt64 = 0
    private var counts = [Int](repeating: 0, count: TagFences.Fence.Kind.allCases.count)

    /// How many distinct fences there are.
    var count: Int { counts.reduce(0, +) }

    var byteCount: Int { records.count * MemoryLayout<Record>.stride }

    /// Whether most records are of fences that have risen again.
    var isSparse: Bool { records.count > 2 * count + 1_024 }

    func count(of kind: TagFences.Fence.Kind) -> Int { counts[kind.rawValue] }

    func records(after position: UInt64) -> ArraySlice<Record> {
        var range = records.indices
        while !range.isEmpty {
            let middle = range.lowerBound + range.count / 2
            range =
                records[middle].position <= position
                ? middle + 1..<range.upperBound : range.lowerBound..<middle
        }
        return records[range.lowerBound...]
    }

    mutating func append(_ fence: TagFences.Fence, isNew: Bool) {
        end += 1
        records.append(Record(position: end, fence: fence))
        if isNew { counts[fence.kind.rawValue] += 1 }
    }

    /// - Precondition: `isKept` accepts at most one record of each fence.
    mutating func keep(where isKept: (Record) -> Bool) {
        records = records.filter(isKept)
        counts = counts.map { _ in 0 }
        for record in records { counts[record.fence.kind.rawValue] += 1 }
    }
}
