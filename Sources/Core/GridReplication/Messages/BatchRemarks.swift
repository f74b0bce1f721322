package import GridIdentity
package import GridWire

/// A packed stamp for one slot.
package struct SlotStamp: Hashable, Sendable {
    package let slot: KeySlot
    package let stamp: UInt64

    package init(slot: KeySlot, stamp: UInt64) {
        self.slot = slot
        self.stamp = stamp
    }
}

/// The fields that follow the entries and slots of a batch; they are left out if all are empty.
///
/// They are ``slotByteCount`` as a variable integer; the ``gaps`` as a set of slots; optionally a byte whose lowest bit is
/// ``allowsDelay``; optionally the ``vetoes``, as a set of slots and then a stamp of 64 bits for each slot; and optionally
/// the ``hotKeys``, as a count and each key as bytes. A reader skips the optional remarks that it does not know.
package struct BatchRemarks: Hashable, Sendable {
    /// How many bytes are entries of whole slots, for which the receiver sets the pace.
    package var slotByteCount = 0
    /// The slots with a change that the sender could not queue or has evicted, so that an owner may lack it.
    package var gaps = SlotSet()
    /// Whether the acknowledgement may wait for other traffic, because the sender expects to go on and nobody waits for it.
    package var allowsDelay = false
    /// The sender's vetoes in the slots whose handoff or repair is complete with this batch; the receiver adopts them as eviction stamps.
    ///
    /// The slots ascend.
    package var vetoes: [SlotStamp] = []
    /// The keys of the entries from whole slots that are hot at the sender, so that a receiver which runs full keeps them.
    package var hotKeys: [[UInt8]] = []

    package init() {}
}

extension WireWriter {
    package mutating func write(_ remarks: BatchRemarks) {
        let hasLists = !remarks.vetoes.isEmpty || !remarks.hotKeys.isEmpty
        let hasTail = remarks.allowsDelay || hasLists
        guard remarks.slotByteCount > 0 || !remarks.gaps.isEmpty || hasTail else { return }
        writeCount(remarks.slotByteCount)
        write(remarks.gaps)
        if hasTail { write(UInt8(remarks.allowsDelay ? 1 : 0)) }
        guard hasLists else { return }
        write(SlotSet(remarks.vetoes.map(\.slot)))
        for veto in remarks.vetoes { write(veto.stamp) }
        guard !remarks.hotKeys.isEmpty else { return }
        writeCount(remarks.hotKeys.count)
        for key in remarks.hotKeys { writeCountedBytes(key.span) }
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
        guard remainingByteCount > 0 else { return remarks }
        for slot in try readSlotSet().sorted {
            remarks.vetoes.append(SlotStamp(slot: slot, stamp: try readUInt64()))
        }
        guard remainingByteCount > 0 else { return remarks }
        for _ in 0..<(try readCount(of: "hot keys", maximum: remainingByteCount)) {
            remarks.hotKeys.append(try readKey())
        }
        return remarks
    }
}
