/// Bytes that are gathered to be sent, with room behind them.
///
/// An array that is appended to and emptied takes several calls into the runtime each time. This one keeps its length, and the room
/// is written over.
struct ReplyBuffer: Sendable {
    /// More room than that served a burst, and is given back.
    private static var maximumKeptByteCount: Int { 64 << 10 }

    private var storage: [UInt8] = []
    private(set) var count = 0

    var span: Span<UInt8> {
        @_lifetime(borrow self) borrowing get { storage.span.extracting(first: count) }
    }

    /// Lends `body` room for so many bytes, and keeps as many as it says that it has written.
    @inline(__always)
    @unsafe mutating func append(upTo byteCount: Int, _ body: (UnsafeMutableRawPointer) -> Int) {
        if storage.count &- count <= byteCount { grow(by: byteCount) }
        let offset = count
        // There is room, so the array is not empty.
        count &+= unsafe storage.withUnsafeMutableBytes {
            unsafe body($0.baseAddress.unsafelyUnwrapped + offset)
        }
    }

    var bytes: ArraySlice<UInt8> { storage[..<count] }

    mutating func append(_ byte: UInt8) { append(contentsOf: CollectionOfOne(byte)) }

    mutating func append(contentsOf bytes: some Collection<UInt8>) {
        let byteCount = bytes.count
        // As many are copied as there is room for.
        unsafe append(upTo: byteCount) { room in
            unsafe UnsafeMutableRawBufferPointer(start: room, count: byteCount).copyBytes(from: bytes)
            return byteCount
        }
    }

    mutating func append(copying bytes: Span<UInt8>) {
        // The bytes stay where they are during the call.
        unsafe bytes.withUnsafeBufferPointer { unsafe append(contentsOf: $0) }
    }

    /// Forgets all but the first bytes.
    mutating func truncate(to byteCount: Int) { count = min(count, byteCount) }

    /// Forgets the first bytes.
    @inline(__always)
    mutating func removeFirst(_ byteCount: Int) {
        count -= byteCount
        if count > 0 || storage.count > Self.maximumKeptByteCount { shrink(by: byteCount) }
    }

    @inline(never)
    private mutating func shrink(by byteCount: Int) {
        if count > 0 { storage.removeFirst(byteCount) } else { storage = [] }
    }

    /// The array doubles its memory by itself; of that no more is touched than will soon be needed.
    @inline(never)
    private mutating func grow(by byteCount: Int) {
        guard !storage.isEmpty || byteCount > 256 else {
            // Every script has new buffers, and an initialiser looks up the array's type each time.
            return storage.append(addingCapacity: byteCount + 48) {
                $0.append(repeating: 0, count: byteCount + 48)
            }
        }
        // An array and no `repeatElement`, which takes seconds for a large reply without the optimiser.
        let room = [UInt8](repeating: 0, count: count + byteCount - storage.count + min(48 + count, 4_096))
        if storage.isEmpty { storage = room } else { storage += room }
    }
}
