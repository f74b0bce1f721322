package import GridIdentity

/// What the index needs to know of a key: its hash and its slot.
///
/// It belongs to the store that made it; see ``ShardedStore/fingerprint(of:)``.
package struct KeyFingerprint: Sendable {
    /// Which bits of a tag come from the slot.
    static var slotMask: UInt8 { 0xF0 }

    package let hash: UInt64
    package let slot: KeySlot

    /// A dummy value for storage that has no key yet.
    package static var placeholder: KeyFingerprint { KeyFingerprint(hash: 0, slot: KeySlot(index: 0)) }

    var slotIndex: UInt16 { slot.index }

    /// A byte that rejects most other keys.
    ///
    /// The upper half comes from the slot: a scan of one slot then skips the entries of the others in its table without touching
    /// them. The rest comes from the hash, so that keys of one slot differ.
    var tag: UInt8 { Self.slotBits(of: slotIndex) | UInt8(truncatingIfNeeded: hash >> 60) }

    /// The bits of a tag that come from the slot: its highest, because the lowest choose the ``IndexTable``.
    static func slotBits(of slotIndex: UInt16) -> UInt8 {
        UInt8(truncatingIfNeeded: slotIndex >> 6) & slotMask
    }
}
