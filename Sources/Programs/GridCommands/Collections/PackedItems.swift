import GridCollections
import GridStore

/// A list of byte strings in one buffer.
///
/// An array for each would take some fifty bytes more, which is several times the size of a typical element.
struct PackedItems: RandomAccessCollection, Sendable {
    private var bytes: [UInt8] = []
    private var ends: [Int] = []

    init() {}

    /// The items of a result that are not `nil`.
    init(_ result: CollectionResult) {
        bytes.reserveCapacity(result.items.count)
        result.forEachItem { if let item = $0 { append(item) } }
    }

    var byteCount: Int { bytes.count }
    var startIndex: Int { 0 }
    var endIndex: Int { ends.count }

    subscript(position: Int) -> ArraySlice<UInt8> {
        bytes[(position == 0 ? 0 : ends[position - 1])..<ends[position]]
    }

    mutating func append(_ item: Span<UInt8>) {
        bytes.append(copying: item)
        ends.append(bytes.count)
    }
}
