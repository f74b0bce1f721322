internal import GridCollections

/// The unsent output of a stream, in the order in which it was written.
///
/// Small pieces are copied into shared buffers, so that one system call sends many of them. A large piece is queued as it is, because
/// copying it costs about as much as sending it.
struct OutputQueue {
    private enum Piece {
        case gathered(OutputBuffer)
        case whole([UInt8])
    }

    /// Pieces of at least this size are queued whole instead of being copied into a shared buffer.
    static let wholeByteCount = 32 * 1024

    /// The minimum number of sent pieces at which `pieces` is compacted while others still wait.
    private static let compactedPieceCount = 256

    private var pieces: [Piece] = []
    private var firstIndex = 0
    /// How many bytes of the first piece are sent already.
    private var offset = 0
    /// How many bytes wait.
    private(set) var byteCount = 0
    /// How many bytes have left the queue in all.
    private(set) var sentByteCount = 0

    var isEmpty: Bool { byteCount == 0 }

    /// How many bytes are in memory, which includes the part of the first piece that has been sent.
    var heldByteCount: Int { byteCount + offset }

    /// The size of the first piece, if it was queued whole.
    var firstPieceByteCount: Int {
        guard !isEmpty, case .whole(let bytes) = pieces[firstIndex] else { return 0 }
        return bytes.count
    }

    /// The length of `pieces`, including the elements that have already been sent.
    var placeCount: Int { pieces.count }

    mutating func append(_ bytes: [UInt8], using buffers: inout OutputBufferPool) {
        guard bytes.count >= Self.wholeByteCount else { return append(bytes.span, using: &buffers) }
        pieces.append(.whole(bytes))
        byteCount += bytes.count
    }

    /// Appends a copy of `bytes`.
    mutating func append(_ bytes: Span<UInt8>, using buffers: inout OutputBufferPool) {
        guard !bytes.isEmpty else { return }
        if bytes.count >= Self.wholeByteCount {
            pieces.append(.whole([UInt8](copying: bytes)))
        } else if case .gathered(let buffer) = pieces.last,
            buffer.count + bytes.count <= OutputBufferPool.maximumKeptCapacity
        {
            buffer.append(bytes)
        } else {
            let buffer = buffers.take()
            buffer.append(bytes)
            pieces.append(.gathered(buffer))
        }
        byteCount += bytes.count
    }

    /// Calls `body` with the first contiguous run of bytes; the queue must not be empty.
    func withFirstBytes<Result>(_ body: (Span<UInt8>) -> Result) -> Result {
        switch pieces[firstIndex] {
        case .gathered(let buffer):
            return buffer.withUnsent { body($0.extracting(offset...)) }
        case .whole(let bytes):
            return body(bytes.span.extracting(offset...))
        }
    }

    /// Removes a prefix of the bytes that ``withFirstBytes(_:)`` provides.
    mutating func removeFirst(_ removedByteCount: Int, returningTo buffers: inout OutputBufferPool) {
        offset += removedByteCount
        byteCount -= removedByteCount
        sentByteCount &+= removedByteCount
        switch pieces[firstIndex] {
        case .gathered(let buffer):
            guard offset == buffer.count else { return }
            buffers.giveBack(buffer)
        case .whole(let bytes):
            guard offset == bytes.count else { return }
        }
        offset = 0
        guard pieces.count > 1 else { return _ = pieces.removeLast() }
        // Release the piece's bytes now; its array element is removed later, together with others.
        pieces[firstIndex] = .whole([])
        firstIndex += 1
        if firstIndex == pieces.count {
            pieces.removeAll(keepingCapacity: pieces.count <= 4)
            firstIndex = 0
        } else if firstIndex >= max(Self.compactedPieceCount, pieces.count / 2) {
            // The queue of a peer that is always a little behind never becomes empty.
            pieces.removeFirst(firstIndex)
            firstIndex = 0
        }
    }

    mutating func removeAll(returningTo buffers: inout OutputBufferPool) {
        for case .gathered(let buffer) in pieces[firstIndex...] { buffers.giveBack(buffer) }
        (pieces, firstIndex, offset) = ([], 0, 0)
        sentByteCount &+= exchange(&byteCount, with: 0)
    }
}
