import GridWire

/// The frames that wait for the next flush of one connection.
///
/// They are kept in segments of whole frames. A single buffer would copy all large frames each time that it grows, and could be
/// freed only after its last byte is sent.
struct LinkOutput: Sendable {
    /// A segment that has reached this size takes no further frame.
    private static let segmentByteCount = 256 << 10

    private var fullSegments: [[UInt8]] = []
    private var fullByteCount = 0
    private var last = WireWriter()

    var byteCount: Int { fullByteCount &+ last.count }

    /// Appends a frame, and returns its size.
    @inline(__always) @discardableResult
    mutating func writeFrame(kind: UInt8, _ payload: (inout WireWriter) -> Void) -> Int {
        if last.count >= Self.segmentByteCount { beginSegment() }
        let start = last.count
        last.writeFrame(kind: kind, payload)
        return last.count &- start
    }

    /// Removes the frame that was just appended, which has `byteCount` bytes, without copying it.
    mutating func takeLastFrame(byteCount: Int) -> ArraySlice<UInt8> {
        let bytes = last.takeBytes()
        last.writeBytes(bytes.span.extracting(droppingLast: byteCount))
        return bytes.suffix(byteCount)
    }

    /// Removes all frames, and passes each segment to `write`.
    @inline(__always)
    mutating func flush(_ write: ([UInt8]) -> Void) {
        if fullByteCount > 0 {
            fullSegments.forEach(write)
            (fullSegments, fullByteCount) = ([], 0)
        }
        if last.count > 0 { write(last.lendBytes()) }
    }

    @inline(never)
    private mutating func beginSegment() {
        fullByteCount += last.count
        fullSegments.append(last.takeBytes())
    }
}
