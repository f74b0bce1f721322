import GridReplication
import GridStore
import GridVersioning

/// The uncommitted edits of an ``OptimisticTransaction`` to a long string.
///
/// The commit carries only the edited bytes, and a string that came as an outline is fetched only as far as commands read it.
struct StringDraft: Sendable {
    /// A shorter string is committed whole.
    static var minimumByteCount: Int { 1 << 10 }

    private let source: StringSource
    private var edits = ByteRuns()

    init(of source: StringSource) { self.source = source }

    /// How many bytes the commit would add to the owners' memory or write there, if the string now has this length.
    func writtenByteCount(at byteCount: Int) -> Int { max(edits.byteCount, byteCount - source.byteCount) }

    /// Whether storing the whole value of this length costs less than ``update(expiry:)``.
    func isScattered(over byteCount: Int) -> Bool {
        edits.pieces.count > 1 && edits.byteCount > byteCount / 16
    }

    mutating func write(_ pieces: [ValuePiece]) { for piece in pieces { edits.write(piece) } }

    /// The current bytes in `ranges`; zeros stand for those that the primary has to be asked about first.
    func pieces(in ranges: [Range<Int>], knowing findings: inout OptimisticTransactionResults) -> [ValuePiece]
    {
        var pieces = ranges.map { ValuePiece(Array(repeating: 0, count: $0.count), at: $0.lowerBound) }
        let needed = ranges.filter { !edits.covers($0) }.map { $0.clamped(to: 0..<source.byteCount) }
        let original = findings.bytes(in: needed, of: source)
        for index in pieces.indices {
            original.overlay(&pieces[index])
            edits.overlay(&pieces[index])
        }
        return pieces
    }

    /// The current value; `nil` if it has to be fetched from the primary first.
    func value(knowing findings: inout OptimisticTransactionResults) -> [UInt8]? {
        guard var value = findings.value(of: source) else { return nil }
        edits.pieces.splice(into: &value)
        return value
    }

    /// The update that commits the draft; it does nothing to a string that has been evicted while its key was locked.
    func update(expiry: EntryUpdate.ExpiryChange) -> EntryUpdate {
        let value: EntryUpdate.ValueChange =
            switch edits.pieces.count {
            case 0: .keep
            case 1: .edit(.overwrite(edits.pieces[0].bytes, offset: edits.pieces[0].offset))
            default: .edit(.editBits(BitEdit(writing: edits.pieces).operand))
            }
        return EntryUpdate(
            key: source.key, condition: .ifVersion(source.version), value: value, expiry: expiry)
    }
}

/// A string as it was read from its primary.
struct StringSource: Sendable {
    let key: [UInt8]
    let version: Version
    let byteCount: Int
}
