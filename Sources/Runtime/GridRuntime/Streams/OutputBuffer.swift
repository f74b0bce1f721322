/// Bytes that wait to be sent.
@safe package final class OutputBuffer {
    // Every reply passes through here, so exclusivity checks are off; no method calls another while it changes these properties.
    @exclusivity(unchecked) private var memory: UnsafeMutableRawBufferPointer
    /// How many bytes have been appended.
    @safe @exclusivity(unchecked) package private(set) var count = 0
    /// How many of them the operating system has taken.
    @safe @exclusivity(unchecked) private var sentByteCount = 0

    init(capacity: Int) {
        unsafe memory = .allocate(byteCount: capacity, alignment: 16)
    }

    deinit {
        unsafe memory.deallocate()
    }

    var capacity: Int { unsafe memory.count }

    var unsentByteCount: Int { count - sentByteCount }

    /// What is still to be sent; valid until the next `append` or `removeAll`.
    private var unsent: UnsafeMutableRawBufferPointer {
        unsafe UnsafeMutableRawBufferPointer(rebasing: memory[sentByteCount..<count])
    }

    /// Calls `body` with the bytes that have not been sent yet.
    package func withUnsent<Result>(_ body: (Span<UInt8>) -> Result) -> Result {
        // Safe because nothing changes the buffer before `body` returns.
        let bytes = unsafe UnsafeRawBufferPointer(unsent).assumingMemoryBound(to: UInt8.self)
        return body(unsafe bytes.span)
    }

    func append(_ bytes: Span<UInt8>) {
        guard !bytes.isEmpty else { return }
        reserve(count + bytes.count)
        unsafe bytes.withUnsafeBytes { source in
            // Safe because `reserve` made room after `count`, and the two regions belong to different allocations.
            unsafe UnsafeMutableRawBufferPointer(rebasing: memory[count...]).copyMemory(from: source)
        }
        count += bytes.count
    }

    /// Calls `body` with room for at least `byteCount` more bytes, and appends the bytes that it writes.
    package func append<Result>(upTo byteCount: Int, _ body: (inout OutputRawSpan) -> Result) -> Result {
        reserve(count + byteCount)
        // Safe because `reserve` made the room after `count`, and nothing else refers to it.
        let room = unsafe UnsafeMutableRawBufferPointer(rebasing: memory[count...])
        var output = unsafe OutputRawSpan(buffer: room, initializedCount: 0)
        let result = body(&output)
        count += unsafe output.finalize(for: room)
        return result
    }

    /// Notes that the operating system has taken the next `byteCount` bytes.
    func markSent(byteCount: Int) {
        sentByteCount += byteCount
        precondition(sentByteCount <= count, "more bytes were sent than queued")
    }

    func removeAll() {
        count = 0
        sentByteCount = 0
    }

    private func reserve(_ needed: Int) {
        guard needed > capacity else { return }
        // Safe because the first `count` bytes are initialized, and both allocations are at least that large.
        let larger = UnsafeMutableRawBufferPointer.allocate(
            byteCount: max(needed, capacity * 2), alignment: 16)
        unsafe larger.copyMemory(from: UnsafeRawBufferPointer(rebasing: memory[..<count]))
        unsafe memory.deallocate()
        unsafe memory = larger
    }
}

/// The output buffers of a loop that are not in use.
///
/// A stream holds a buffer only while it has output, so ten thousand silent connections need none, and a busy
/// loop allocates none.
package struct OutputBufferPool {
    private var spares: [OutputBuffer] = []

    /// The size of a fresh buffer.
    static let initialCapacity = 4 * 1024
    /// Larger buffers are freed after use: they served a burst.
    static let maximumKeptCapacity = 64 * 1024
    /// How many buffers are kept, 4 MiB at most.
    static let maximumSpareCount = 64

    package mutating func take() -> OutputBuffer {
        spares.popLast() ?? OutputBuffer(capacity: Self.initialCapacity)
    }

    package mutating func giveBack(_ buffer: OutputBuffer) {
        guard buffer.capacity <= Self.maximumKeptCapacity, spares.count < Self.maximumSpareCount else {
            return
        }
        buffer.removeAll()
        spares.append(buffer)
    }
}
