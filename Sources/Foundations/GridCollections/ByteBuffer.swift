/// An output buffer for bytes to be sent, with spare room after them.
///
/// Appending to an array and emptying it costs several runtime calls each time. So the underlying array keeps its length, and
/// appends overwrite its spare room. Inlinable for `gridbench sessions`.
@usableFromInline
package struct ByteBuffer: Sendable {
    /// Storage above this size is left over from a burst, and ``removeFirst(_:)`` frees it when the buffer becomes empty.
    @inlinable static var maximumKeptByteCount: Int { 64 << 10 }
    /// The most spare room that is initialised in advance, so that memory is touched only shortly before it is needed.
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

    /// Calls `body` with a pointer to `byteCount` spare bytes, and appends as many of them as `body` returns.
    @inlinable @inline(__always)
    @unsafe package mutating func append(upTo byteCount: Int, _ body: (UnsafeMutableRawPointer) -> Int) {
        if storage.count &- count <= byteCount { grow(by: byteCount) }
        let offset = count
        // Safe because the storage has spare room at `offset`, so its base address is not `nil`.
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
        // Safe because exactly `byteCount` bytes are copied, for which `append` has made room.
        unsafe append(upTo: byteCount) { room in
            unsafe UnsafeMutableRawBufferPointer(start: room, count: byteCount).copyBytes(from: bytes)
            return byteCount
        }
    }

    package mutating func append(copying bytes: Span<UInt8>) {
        guard bytes.count <= max(Self.maximumRoomByteCount, storage.count &- count) else {
            return append(large: bytes)
        }
        // Safe because neither pointer escapes, and `append` has made room for the bytes.
        unsafe append(upTo: bytes.count) { room in
            unsafe bytes.withUnsafeBytes { source in
                if let start = source.baseAddress {
                    unsafe room.copyMemory(from: start, byteCount: source.count)
                }
                return source.count
            }
        }
    }

    /// Appends without initialising room first, which would write the memory twice.
    @inline(never)
    private mutating func append(large bytes: Span<UInt8>) {
        storage.removeLast(storage.count - count)
        reserve(forAppending: bytes.count)
        storage.append(copying: bytes)
        count = storage.count
    }

    /// Makes sure that the capacity exceeds what `byteCount` more bytes need.
    private mutating func reserve(forAppending byteCount: Int) {
        guard count + byteCount >= storage.capacity else { return }
        // Without spare capacity, the next field would double the storage and copy the bytes again.
        storage.reserveCapacity(max(2 * storage.capacity, count + byteCount + max(48, byteCount / 64)))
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

    /// Appends the count of `bytes` in LEB128, followed by the bytes.
    package mutating func append(counted bytes: Span<UInt8>) {
        guard bytes.count < 0x80 else {
            append(variableInteger: UInt64(bytes.count))
            return append(copying: bytes)
        }
        // Safe because neither pointer escapes, and `append` has made room for the count and the bytes.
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

    /// Calls `body` with a mutable pointer to the buffer's bytes.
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

    /// Frees the spare room if the capacity exceeds both `byteCount` and twice the number of bytes held.
    package mutating func releaseMemory(above byteCount: Int) {
        guard storage.capacity > max(byteCount, 2 * count) else { return }
        let bytes = storage
        storage = [UInt8](copying: bytes.span.extracting(first: count))
    }

    /// Returns the bytes without copying, and leaves the buffer empty and without storage.
    package mutating func takeBytes() -> [UInt8] {
        storage.removeLast(storage.count - exchange(&count, with: 0))
        return exchange(&storage, with: [])
    }

    /// Like ``takeBytes()``, but keeps small storage, which is reused if the caller releases the bytes before the next append.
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
        reserve(forAppending: byteCount)
        let total = count + byteCount + 1
        let addedCount =
            min(storage.capacity, total + min(total + 256, Self.maximumRoomByteCount)) - storage.count
        storage.append(addingCapacity: addedCount) { output in
            // Safe because `output` has capacity for `addedCount` more bytes.
            unsafe output.withUnsafeMutableBufferPointer { buffer, initializedCount in
                let room = unsafe UnsafeMutableRawPointer(
                    buffer.baseAddress.unsafelyUnwrapped + initializedCount)
                unsafe room.initializeMemory(as: UInt8.self, repeating: 0, count: addedCount)
                initializedCount += addedCount
            }
        }
    }
}
