import GridWire

/// Joins the fragments that the peer's ``BulkQueue`` sends on one connection.
struct FragmentReceiver: Sendable {
    /// `nil` before the first fragment, and while the caller of `lendDecoder()` holds the decoder.
    private var decoder: FrameDecoder?
    private var unacknowledgedByteCount = 0

    /// Counts a fragment; returns how many acknowledgements are due.
    mutating func noteFragment(byteCount: Int) -> Int {
        let total = unacknowledgedByteCount + byteCount
        unacknowledgedByteCount = total % BulkQueue.fragmentByteCount
        return total / BulkQueue.fragmentByteCount
    }

    mutating func lendDecoder() -> FrameDecoder? { decoder.take() }

    mutating func takeBack(_ decoder: consuming FrameDecoder?) { self.decoder = decoder }
}
