/// Bytes that are gathered to be sent, with room behind them.
///
/// An array that is appended to and emptied takes several calls into the runtime each time. This one keeps its length, and the room
/// is written over. Inlinable for `gridbench sessions`.
@usableFromInline
package struct ByteBuffer: Sendable {
    /// More room than that served a burst, and ``removeFirst(_:)`` gives it back.
    @inlinable static var maximumKeptByteCount: Int { 64 << 10 }
    /// No more room is made ahead, so that memory is touched only when it will soon be needed.
    private static var maximumRoomByteCount: Int { 4_096 }

    @usableFromInline var storage: [UInt8] = []
    @usableFromInline package internal(set) var count = 0

    package init(reservingByteCount capacity: Int = 0) {
        if capacity > 0 { storage.reserveCapacity(capacity) }
    }

    @inlinable
    package var span: Span<UInt8> {
        @_lifetime(borrow self) borrowing get { storage.span.extracting(first: count) }
    }

    /// Lends `body` room for so many bytes, and keeps as many as it says that it has written.
    @inlinable @inline(__always)
    @unsafe package mutating func append(upTo byteCount: Int, _ body: (UnsafeMutableRawPointer) -> Int) {
        if storage.count &- count <= byteCount { grow(by: byteCount) }
        let offset = count
        // There is room, so the array is not empty.
        count &+= unsafe storage.withUnsafeMutableBytes {
            unsafe body($0.baseAddress.unsafelyUnwrapped + offset)
        }
    }

    @inlinable
    package mutating func append(_ byte: UInt8) {
        if storage.count == count { grow(by: 1) }
        storage[count] = byte
        count &+= 1
    }

    @inlinable
    package mutating func append(contentsOf bytes: some Collection<UInt8>) {
        let byteCount = bytes.count
        // As many are copied as there is room for.
        unsafe append(upTo: byteCount) { room in
            unsafe UnsafeMutableRawBufferPointer(start: room, count: byteCount).copyBytes(from: bytes)
            return byteCount
        }
    }

    package mutating func append(copying bytes: Span<UInt8>) {
        guard bytes.count <= max(Self.maximumRoomByteCount, storage.count &- count) else {
            // Room would be filled twice.
            storage.removeLast(storage.count - count)
            storage.append(copying: bytes)
            return count = storage.count
        }
        // The bytes stay where they are during the call, and there is room for them.
        unsafe append(upTo: bytes.count) { room in
            unsafe bytes.withUnsafeBytes { source in
                if let start = source.baseAddress {
                    unsafe room.copyMemory(from: start, byteCount: source.count)
                }
                return source.count
            }
        }
    }

    /// Appends a number in base 128, least significant group first (LEB128): one byte below 128, ten at most.
    package mutating func append(variableInteger number: UInt64) {
        var rest = number
        while rest >= 0x80 {
            append(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        append(UInt8(truncatingIfNeeded: rest))
    }

    /// Appends the count of `bytes` as such a number, and then them.
    package mutating func append(counted bytes: Span<UInt8>) {
        guard bytes.count < 0x80 else {
            append(variableInteger: UInt64(bytes.count))
            return append(copying: bytes)
        }
        // The bytes stay where they are during the call, and there is room for them behind their count.
        unsafe append(upTo: bytes.count &+ 1) { room in
            unsafe room.storeBytes(of: UInt8(truncatingIfNeeded: bytes.count), as: UInt8.self)
            return unsafe bytes.withUnsafeBytes { source in
                if let start = source.baseAddress {
                    unsafe (room + 1).copyMemory(from: start, byteCount: source.count)
                }
                return source.count &+ 1
            }
        }
    }

    /// Lends `body` the bytes to change them.
    @inlinable
    @unsafe package mutating func withUnsafeMutableBytes(_ body: (UnsafeMutableRawBufferPointer) -> Void) {
        let count = count
        unsafe storage.withUnsafeMutableBytes {
            unsafe body(UnsafeMutableRawBufferPointer(rebasing: $0[..<count]))
        }
    }

    /// Forgets all but the first bytes.
    @inlinable
    package mutating func truncate(to byteCount: Int) { count = min(count, byteCount) }

    /// Forgets the first bytes.
    @inlinable @inline(__always)
    package mutating func removeFirst(_ byteCount: Int) {
        count -= byteCount
        if count > 0 || storage.count > Self.maximumKeptByteCount { shrink(by: byteCount) }
    }

    /// How many bytes it has memory for.
    package var capacity: Int { storage.capacity }

    /// Gives back its room, if it has memory for more than `byteCount` bytes and for more than twice what it holds.
    package mutating func releaseMemory(above byteCount: Int) {
        guard storage.capacity > max(byteCount, 2 * count) else { return }
        let bytes = storage
        storage = [UInt8](copying: bytes.span.extracting(first: count))
    }

    /// Takes the bytes with their memory.
    package mutating func takeBytes() -> [UInt8] {
        storage.removeLast(storage.count - exchange(&count, with: 0))
        return exchange(&storage, with: [])
    }

    /// The same, but the memory of a few bytes stays here, too: it is written over if the caller has let go of it by then.
    package mutating func lendBytes() -> [UInt8] {
        let bytes = takeBytes()
        if bytes.capacity <= Self.maximumKeptByteCount / 2 { storage = bytes }
        return bytes
    }

    @usableFromInline @inline(never)
    mutating func shrink(by byteCount: Int) {
        if count > 0 { storage.removeFirst(byteCount) } else { storage = [] }
    }

    @usableFromInline @inline(never)
    mutating func grow(by byteCount: Int) {
        let total = count + byteCount + 1
        if total > storage.capacity { storage.reserveCapacity(max(2 * storage.capacity, total + 47)) }
        let addedCount =
            min(storage.capacity, total + min(total + 256, Self.maximumRoomByteCount)) - storage.count
        storage.append(addingCapacity: addedCount) { output in
            // So many bytes are free.
            unsafe output.withUnsafeMutableBufferPointer { buffer, initializedCount in
                let room = unsafe UnsafeMutableRawPointer(
                    buffer.baseAddress.unsafelyUnwrapped + initializedCount)
                unsafe room.initializeMemory(as: UInt8.self, repeating: 0, count: addedCount)
                initializedCount += addedCount
            }
        }
    }
}
