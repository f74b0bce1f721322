private import GridCollections

/// Appends the fields of messages to a buffer that is reused: the counterpart of ``WireReader``.
///
/// Single bytes and counts are inlinable, for the forwarded requests of `gridbench sessions`.
@usableFromInline
package struct WireWriter: Sendable {
    /// Everything written so far.
    @usableFromInline package internal(set) var bytes: [UInt8]

    package init(reservingByteCount capacity: Int = 0) {
        bytes = []
        bytes.reserveCapacity(capacity)
    }

    /// Forgets what was written and keeps the memory.
    package mutating func removeAll() {
        bytes.removeAll(keepingCapacity: true)
    }

    /// Makes room for a small message at once, where growing byte by byte would allocate four times.
    mutating func reserveFirstFrame() {
        if bytes.capacity == 0 { bytes.reserveCapacity(224) }
    }

    @inlinable
    package mutating func write(_ value: UInt8) {
        bytes.append(value)
    }

    package mutating func write(_ value: UInt16) { writeBigEndian(value) }

    package mutating func write(_ value: UInt32) { writeBigEndian(value) }

    package mutating func write(_ value: UInt64) { writeBigEndian(value) }

    /// Writes two integers in one step, which takes half as long.
    package mutating func write(_ first: UInt64, _ second: UInt64) {
        writeBigEndian(UInt128(first) << 64 | UInt128(second))
    }

    package mutating func write(_ first: UInt64, _ second: UInt32) {
        writeBigEndian(UInt128(first) << 64 | UInt128(second) << 32, byteCount: 12)
    }

    /// Writes `value` in base 128, least significant group first (LEB128): one byte below 128, ten at most.
    @usableFromInline
    package mutating func writeVariableInteger(_ value: UInt64) {
        var rest = value
        while rest >= 0x80 {
            bytes.append(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        bytes.append(UInt8(rest))
    }

    @inlinable
    package mutating func writeCount(_ count: Int) {
        if UInt(bitPattern: count) < 0x80 { return write(UInt8(truncatingIfNeeded: count)) }
        precondition(count >= 0, "a count is not negative: \(count)")
        writeVariableInteger(UInt64(count))
    }

    package mutating func writeBytes(_ source: Span<UInt8>) {
        bytes.append(copying: source)
    }

    /// Writes the count of `source` and then its bytes.
    package mutating func writeCountedBytes(_ source: Span<UInt8>) {
        writeCount(source.count)
        writeBytes(source)
    }

    /// Writes the UTF-8 bytes of `text` after their count.
    package mutating func writeText(_ text: String) {
        writeCount(text.utf8.count)
        bytes.append(contentsOf: text.utf8)
    }

    /// Leaves room for what is known only at the end: lengths and checksums.
    mutating func writeRoom(ofByteCount byteCount: Int) {
        bytes.append(addingCapacity: byteCount) { output in
            for _ in 0..<byteCount { output.append(0) }
        }
    }

    /// Overwrites as many bytes from `offset` on as the integer has.
    ///
    /// - Precondition: they have been written.
    package mutating func overwrite<Word: FixedWidthInteger & BitwiseCopyable>(
        at offset: Int, with value: Word
    ) {
        precondition(
            offset >= 0 && offset + MemoryLayout<Word>.size <= bytes.count,
            "offset \(offset) exceeds \(bytes.count) bytes")
        // The bytes are there.
        unsafe bytes.withUnsafeMutableBytes {
            unsafe $0.storeBytes(of: value.bigEndian, toByteOffset: offset, as: Word.self)
        }
    }

    /// Forgets everything but the first `byteCount` bytes: for a message that cannot be finished.
    package mutating func truncate(to byteCount: Int) {
        bytes.removeSubrange(byteCount...)
    }

    /// Takes the bytes and leaves the writer empty.
    package mutating func takeBytes() -> [UInt8] {
        defer { bytes = [] }
        return bytes
    }

    /// Writes the `byteCount` most significant bytes.
    private mutating func writeBigEndian<Word: FixedWidthInteger & BitwiseCopyable>(
        _ value: Word, byteCount: Int = MemoryLayout<Word>.size
    ) {
        bytes.append(addingCapacity: MemoryLayout<Word>.size) { output in
            unsafe output.withUnsafeMutableBufferPointer { buffer, initializedCount in
                // There is room for the integer behind the bytes that are there.
                let room = UnsafeMutableRawBufferPointer(buffer)
                unsafe room.storeBytes(of: value.bigEndian, toByteOffset: initializedCount, as: Word.self)
                initializedCount += byteCount
            }
        }
    }
}
