import GridWire

/// Sends the large bulk messages of one connection in fragments, so that other messages can overtake them.
///
/// The payloads of the fragments form a second stream of frames. Only one window of that stream may be unacknowledged, which
/// bounds the bytes that a request waits behind, including those in the transport's buffers.
struct BulkQueue: Sendable {
    /// The largest payload of a fragment, and how many bytes one acknowledgement stands for.
    static let fragmentByteCount = 64 << 10
    /// A frame up to this size is sent whole, unless others are queued before it.
    private static let maximumWholeByteCount = 512 << 10

    /// How many bytes have not been sent as fragments yet.
    private(set) var byteCount = 0
    private var frames: [ArraySlice<UInt8>] = []
    private var window = 0
    private var unacknowledgedByteCount = 0
    /// How many bytes may be sent beyond the window.
    private var credit = 0

    var isEmpty: Bool { byteCount == 0 }

    /// Moves the last frame of `output`, which has `frameByteCount` bytes, into the queue if it is large or has to follow others.
    mutating func divert(from output: inout LinkOutput, frameByteCount: Int, window: Int) {
        guard !isEmpty || frameByteCount > Self.maximumWholeByteCount else { return }
        if isEmpty { credit = 0 }
        // The peer does not acknowledge less than a full fragment.
        self.window = max(window, Self.fragmentByteCount)
        frames.append(output.takeLastFrame(byteCount: frameByteCount))
        byteCount += frameByteCount
    }

    /// Allows one more byte for each byte of other traffic, in either direction.
    ///
    /// That traffic delays fragments and their acknowledgements, so large requests or replies would otherwise starve replication.
    mutating func noteOtherTraffic(byteCount: Int) {
        if !isEmpty { credit += byteCount }
    }

    mutating func noteAcknowledgement() {
        unacknowledgedByteCount = max(0, unacknowledgedByteCount - Self.fragmentByteCount)
    }

    /// Appends as many fragments as may be sent now to the other messages in `output`.
    mutating func writeFragments(into output: inout LinkOutput) {
        noteOtherTraffic(byteCount: output.byteCount)
        while let fragment = frames.first?.prefix(Self.fragmentByteCount) {
            if unacknowledgedByteCount >= window {
                guard credit >= fragment.count else { return }
                credit -= fragment.count
            }
            output.writeFrame(kind: HandshakeKind.fragment) { $0.writeBytes(fragment.span) }
            unacknowledgedByteCount += fragment.count
            byteCount -= fragment.count
            frames[0].removeFirst(fragment.count)
            if frames[0].isEmpty { frames.removeFirst() }
        }
    }
}
