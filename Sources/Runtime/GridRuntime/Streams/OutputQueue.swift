internal import GridCollections

/// What a stream has to send, in the order in which it was written.
///
/// Small pieces are gathered, so that one call to the operating system sends many of them. A large one stays where it
/// is, because copying it costs about as much as sending it.
struct OutputQueue {
    private enum Piece {
        case gathered(OutputBuffer)
        case whole([UInt8])
    }

    /// From how many bytes on a piece is not copied.
    static let wholeByteCount = 32 * 1024

    /// From how many sent pieces on their places are given up although others still wait.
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

    /// How many places for pieces are in use, those of sent pieces included.
    var placeCount: Int { pieces.count }

    mutating func append(_ bytes: [UInt8], using buffers: inout OutputBufferPool) {
        guard bytes.count >= Self.wholeByteCount else { return append(bytes.span, using: &buffers) }
        pieces.append(.whole(bytes))
        byteCount += bytes.count
    }

    /// Copies bytes that are lent.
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

    /// Lends as many of the next bytes as lie together; there must be some.
    func withFirstBytes<Result>(_ body: (Span<UInt8>) -> Result) -> Result {
        switch pieces[firstIndex] {
        case .gathered(let buffer):
            return buffer.withUnsent { body($0.extracting(offset...)) }
        case .whole(let bytes):
            return body(bytes.span.extracting(offset...))
        }
    }

    /// Forgets some of the bytes that ``withFirstBytes(_:)`` lends.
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
        // Lets go of the bytes at once, and of the places when all are free.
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
        self = OutputQueue()
    }
}
