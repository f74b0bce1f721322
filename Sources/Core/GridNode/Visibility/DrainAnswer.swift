import GridWire

/// The answer of a member that has drained its outboxes for a ``VisibilityBarrier``.
///
/// On the wire it is the placement and, optionally, the count, in 64 bits each.
struct DrainAnswer: Hashable, Sendable {
    /// The fingerprint of the member's placement, or 0 if that has changed meanwhile.
    let placement: UInt64
    /// See ``OutboxDrain/Wait/indirectWriteCount``.
    let indirectWriteCount: UInt64?
}

extension WireWriter {
    mutating func write(_ answer: DrainAnswer) {
        write(answer.placement)
        if let count = answer.indirectWriteCount { write(count) }
    }
}

extension WireReader {
    @_lifetime(self: copy self)
    mutating func readDrainAnswer() throws(WireError) -> DrainAnswer {
        DrainAnswer(
            placement: try readUInt64(), indirectWriteCount: remainingByteCount > 0 ? try readUInt64() : nil)
    }
}
