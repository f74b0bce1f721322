private import GridCollections
import GridStore

/// A request for a ``PlainOperation`` where it lies among the received bytes; whatever is unusual about one is left to ``RESPParser``.
struct OperationRequest {
    let operation: PlainOperation
    let place: CommandPlace
    let key: Range<Int>
    /// Where the arguments behind the key lie; the next request begins at their end.
    let items: Range<Int>

    /// `nil` unless such a request begins at `start`, and is complete.
    @inline(__always)
    init?(in bytes: Span<UInt8>, at start: Int, of table: borrowing CommandTable) {
        var (position, name, key) = (start, 0..<0, 0..<0)
        guard let count = bytes.readArgumentCount(at: &position),
            bytes.readArgument(at: &position, into: &name),
            let (form, place) = table.plainOperation(named: bytes.extracting(name), argumentCount: count),
            bytes.readArgument(at: &position, into: &key)
        else { return nil }
        let first = position
        for _ in 2..<count where !bytes.readArgument(at: &position, into: &name) { return nil }
        (operation, self.place, self.key, items) = (form.operation, place, key, first..<position)
    }

    /// Makes `operand` the operation; returns `false` for an option, or anything else in the place of a score.
    @inline(__always)
    func spell(in bytes: Span<UInt8>, into operand: inout CollectionOperation) -> Bool {
        operand.restart(as: operation.code, of: operation.kind, operation.options)
        var (position, item) = (items.lowerBound, 0..<0)
        while position < items.upperBound, bytes.readArgument(at: &position, into: &item) {
            guard case .scored = operation.items else {
                operand.append(bytes.extracting(item))
                continue
            }
            guard let score = Score(spelledIn: bytes.extracting(item)),
                bytes.readArgument(at: &position, into: &item)
            else { return false }
            operand.append(bytes.extracting(item))
            operand.append(score)
        }
        return true
    }
}
