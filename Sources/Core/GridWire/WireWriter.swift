import GridCollections

/// Appends the fields of messages to a buffer that is reused: the counterpart of ``WireReader``.
package struct WireWriter: Sendable {
    private var buffer: ByteBuffer

    package init(reservingByteCount capacity: Int = 0) { buffer = ByteBuffer(reservingByteCount: capacity) }

    /// How many bytes have been written.
    package var count: Int { buffer.count }

    /// The bytes written so far, without copying.
    package var span: Span<UInt8> {
        @_lifetime(borrow self) borrowing get { buffer.span }
    }

    /// A copy of the bytes written so far.
    package var bytes: [UInt8] { [UInt8](copying: span) }

    /// Forgets what was written and keeps the memory.
    package mutating func removeAll() { buffer.truncate(to: 0) }

    /// Makes room for a small message at once, where growing byte by byte would allocate three times.
    mutating func reserveFirstFrame() {
        // Safe because the closure writes nothing and appends no bytes.
        if count == 0 { unsafe buffer.append(upTo: 176) { _ in 0 } }
    }

    package mutating func write(_ value: UInt8) { buffer.append(value) }

    package mutating func write(_ value: UInt16) { writeBigEndian(value) }

    package mutating func write(_ value: UInt32) { writeBigEndian(value) }

    package mutating func write(_ value: UInt64) { writeBigEndian(value) }

    /// Writes two integers in one step, which takes half as long.
    package mutating func write(_ first: UInt8, _ second: UInt8) {
        writeBigEndian(UInt16(first) << 8 | UInt16(second))
    }

    package mutating func write(_ first: UInt8, _ second: UInt8, _ third: UInt8) {
        writeBigEndian(UInt32(first) << 24 | UInt32(second) << 16 | UInt32(third) << 8, byteCount: 3)
    }

    package mutating func write(_ first: UInt64, _ second: UInt64) {
        writeBigEndian(UInt128(first) << 64 | UInt128(second))
    }

    package mutating func write(_ first: UInt64, _ second: UInt32) {
        writeBigEndian(UInt128(first) << 64 | UInt128(second) << 32, byteCount: 12)
    }

    /// Writes `value` in base 128, least significant group first (LEB128): one byte below 128, ten at most.
    package mutating func writeVariableInteger(_ value: UInt64) { buffer.append(variableInteger: value) }

    package mutating func writeCount(_ count: Int) {
        if UInt(bitPattern: count) < 0x80 { return write(UInt8(truncatingIfNeeded: count)) }
        precondition(count >= 0, "a count is not negative: \(count)")
        writeVariableInteger(UInt64(count))
    }

    package mutating func writeBytes(_ source: Span<UInt8>) {
        buffer.append(copying: source)
    }

    /// Writes the count of `source` and then its bytes.
    package mutating func writeCountedBytes(_ source: Span<UInt8>) { buffer.append(counted: source) }

    /// Writes the UTF-8 bytes of `text` after their count.
    package mutating func writeText(_ text: String) {
        writeCount(text.utf8.count)
        buffer.append(contentsOf: text.utf8)
    }

    /// Leaves room for what is known only at the end: lengths and checksums.
    mutating func writeRoom(ofByteCount byteCount: Int) {
        // Safe because the closure does not use the pointer, and the caller overwrites all of these bytes later.
        unsafe buffer.append(upTo: byteCount) { _ in byteCount }
    }

    /// Overwrites as many bytes from `offset` on as the integer has.
    ///
    /// - Precondition: they have been written.
    package mutating func overwrite<Word: FixedWidthInteger & BitwiseCopyable>(
        at offset: Int, with value: Word
    ) {
        precondition(
            offset >= 0 && offset + MemoryLayout<Word>.size <= count,
            "offset \(offset) exceeds \(count) bytes")
        // Safe because the precondition has checked the range.
        unsafe buffer.withUnsafeMutableBytes {
            unsafe $0.storeBytes(of: value.bigEndian, toByteOffset: offset, as: Word.self)
        }
    }

    /// Moves the bytes from `offset` to the end in front of those at `start`, for a header that is known only after its body.
    package mutating func move(from offset: Int, before start: Int) {
        precondition(
            0 <= start && start <= offset && offset <= count, "\(start) and \(offset) of \(count) bytes")
        let byteCount = count - offset
        // Safe because all three ranges lie within the buffer or the temporary allocation, and `copyMemory` allows an overlap.
        unsafe buffer.withUnsafeMutableBytes { bytes in
            unsafe withUnsafeTemporaryAllocation(byteCount: byteCount, alignment: 1) { head in
                unsafe head.copyMemory(from: .init(rebasing: bytes[offset...]))
                unsafe UnsafeMutableRawBufferPointer(rebasing: bytes[(start + byteCount)...])
                    .copyMemory(from: .init(rebasing: bytes[start..<offset]))
                unsafe UnsafeMutableRawBufferPointer(rebasing: bytes[start...])
                    .copyMemory(from: .init(rebasing: head[..<byteCount]))
            }
        }
    }

    /// Forgets everything but the first `byteCount` bytes: for a message that cannot be finished.
    package mutating func truncate(to byteCount: Int) {
        buffer.truncate(to: byteCount)
    }

    /// Takes the bytes and leaves the writer empty.
    package mutating func takeBytes() -> [UInt8] { buffer.takeBytes() }

    /// Takes the bytes like ``takeBytes()``, but reuses their memory if it is small and the caller releases them before the next write.
    package mutating func lendBytes() -> [UInt8] { buffer.lendBytes() }

    /// Writes the `byteCount` most significant bytes.
    private mutating func writeBigEndian<Word: FixedWidthInteger & BitwiseCopyable>(
        _ value: Word, byteCount: Int = MemoryLayout<Word>.size
    ) {
        // Safe because `append` provides room for the whole integer.
        unsafe buffer.append(upTo: MemoryLayout<Word>.size) { room in
            unsafe room.storeBytes(of: value.bigEndian, as: Word.self)
            return byteCount
        }
    }
}
