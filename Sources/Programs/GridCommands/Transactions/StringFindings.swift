import GridReplication
import GridStore

/// The bytes of a long string that a transaction has fetched, and those that its latest run has lacked.
struct StringFindings: Sendable {
    /// Parts of more bytes are fetched as the whole value, since only that request waits for buffers.
    private static var maximumPartsByteCount: Int { RequestSize.largeByteCount }

    let source: StringSource
    private(set) var known = ByteRuns()
    private var wanted: [Range<Int>] = []

    init(of source: StringSource) { self.source = source }

    var hasQuestion: Bool { !wanted.isEmpty }

    /// The whole value, if it has been fetched.
    var value: [UInt8]? { known.byteCount == source.byteCount ? known.pieces.first?.bytes ?? [] : nil }

    /// Notes which of `ranges` have to be fetched.
    mutating func want(_ ranges: [Range<Int>]) { wanted += ranges.filter { !known.covers($0) } }

    /// How to read what is wanted.
    var extent: SlotTransaction.Extent {
        let ranges = ValuePiece.joining(wanted)
        guard ranges.reduce(0, { $0 + $1.count }) <= Self.maximumPartsByteCount else { return .whole }
        return .parts(ranges.map { ValuePart(start: Int64($0.lowerBound), end: Int64($0.upperBound - 1)) })
    }

    /// Takes the answer to a read of the ``extent``; returns `false` if the string has changed.
    mutating func learn(_ answer: CacheAnswer?) -> Bool {
        let ranges = ValuePiece.joining(exchange(&wanted, with: []))
        guard case .found(let entry) = answer, entry.version == source.version else { return false }
        guard entry.wholeByteCount != nil else {
            known = ByteRuns()
            known.write(ValuePiece(entry.value, at: 0))
            return entry.value.count == source.byteCount
        }
        var rest = entry.value[...]
        for range in ranges {
            guard rest.count >= range.count else { return false }
            known.write(ValuePiece(Array(rest.prefix(range.count)), at: range.lowerBound))
            rest.removeFirst(range.count)
        }
        return true
    }
}
