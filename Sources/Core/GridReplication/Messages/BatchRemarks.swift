package import GridIdentity
package import GridWire

/// What the receiver of a batch is told behind its entries; mostly nothing, and then it takes no bytes.
package struct BatchRemarks: Hashable, Sendable {
    /// How many bytes are entries of whole slots, for which the receiver sets the pace.
    package var slotByteCount = 0
    /// Slots in which a change may not get from the sender to every owner, because it had no room for it.
    package var gaps = SlotSet()
    /// Whether the acknowledgement may wait for other traffic, because the sender expects to go on and nobody waits for it.
    package var allowsDelay = false

    package init() {}
}

extension WireWriter {
    package mutating func write(_ remarks: BatchRemarks) {
        guard remarks.slotByteCount > 0 || !remarks.gaps.isEmpty || remarks.allowsDelay else { return }
        writeCount(remarks.slotByteCount)
        write(remarks.gaps)
        if remarks.allowsDelay { write(UInt8(1)) }
    }
}

extension WireReader {
    @_lifetime(self: copy self)
    package mutating func readBatchRemarks(batchByteCount: Int) throws(WireError) -> BatchRemarks {
        var remarks = BatchRemarks()
        guard remainingByteCount > 0 else { return remarks }
        remarks.slotByteCount = try readCount(of: "bytes of slots", maximum: batchByteCount)
        remarks.gaps = try readSlotSet()
        if remainingByteCount > 0 { remarks.allowsDelay = try readUInt8() & 1 == 1 }
        return remarks
    }
}
