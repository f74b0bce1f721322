private import GridCollections
import GridDeterminism
import GridVersioning

/// The result of editing a labelled value: the tags and their basis are kept, and any lease ends.
struct RevisedEntry {
    let metadata: EntryMetadata
    let stored: [UInt8]

    /// `nil` for a change that replaces the label, or leaves the value as it is.
    ///
    /// `block` is what `newValue` is stored as, if it is stored as a whole.
    init?(
        _ held: Entry, by change: EntryChange, _ newValue: Span<UInt8>, storedAs block: Span<UInt8>,
        _ dictionary: LZ4Dictionary
    ) {
        var value: [UInt8]
        let (version, expiry): (Version, WallTime?)
        var byteCount: Int?
        switch change {
        case .none, .store, .claim, .changeExpiry, .delete, .operate:
            return nil
        case .swap(let new, let end):
            (value, version, expiry, byteCount) = ([UInt8](copying: block), new, end, newValue.count)
        case .rewrite(let bytes, let new, let end):
            (value, version, expiry) = (bytes, new, end)
        case .number(let number, let new, let end):
            (value, version, expiry) = (Array(String(number).utf8), new, end)
        case .splice(let pieces, let new, let end):
            (value, version, expiry) = (held.valueCopy(dictionary), new, end)
            pieces.splice(into: &value)
        }
        // Safe because the entry stays in place while the label is copied.
        guard var label = EntryLabel(beginning: unsafe held.storedBytes.span) else { return nil }
        label.mark = nil
        metadata = EntryMetadata(
            version: version, expiry: expiry, encoding: .labelled(valueByteCount: byteCount ?? value.count))
        stored = label.bytes + value
    }
}
