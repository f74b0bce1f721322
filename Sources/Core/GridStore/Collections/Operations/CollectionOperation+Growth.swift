extension CollectionOperation {
    /// Whether the operation with these bytes may add an element, or give one another value.
    package static func mayAdd(_ operand: Span<UInt8>) -> Bool {
        ByteView.lend(operand) { bytes in
            guard let head = OperationHead(reading: bytes) else { return false }
            switch head.code {
            case .put, .add, .push, .assign, .insertBeside, .replace, .putExpiring:
                return true
            case .count, .get, .list, .draw, .scan, .rank, .range, .locate, .export, .trial, .trials, .remove,
                .trim,
                .removeEqual, .expiries, .expire:
                return false
            case .apply:
                var cursor = ByteCursor(bytes, at: head.byteCount)
                return cursor.readCounted().map { !CollectionEditor.onlyRemove($0) } ?? false
            }
        }
    }
}
