import GridDeterminism
import GridVersioning

/// Which write the expiry of a merged collection comes from, where that is not the write that its version names.
///
/// An emptied collection has no expiry to give, so a merge with one takes that of an older state. With this stamp, merges in any order
/// end with the expiry of the latest write that left elements. The next write ends it.
struct InheritedExpiry: BitwiseCopyable {
    /// Zero when nothing is inherited.
    private(set) var stamp: UInt64 = 0
    /// Zero for never.
    private var milliseconds: UInt64 = 0

    init() {}

    /// The expiry that `state` contributes to a merge: `inherited` if its collection has inherited one, or else its own.
    init(of state: EntryMetadata, _ inherited: InheritedExpiry) {
        self = inherited
        guard inherited.stamp == 0, !state.isTombstone else { return }
        (stamp, milliseconds) = (state.version.timestamp.packed, state.expiry?.milliseconds ?? 0)
    }

    /// - Precondition: the bytes are a flat form, and as long as its header.
    @inline(__always)
    init(inFlat bytes: ByteView) {
        guard bytes[0] & ~CollectionForm.expiriesBit == CollectionForm.flatWithExpiry.rawValue else { return }
        let start = CollectionForm.flatHeaderByteCount
        (stamp, milliseconds) = (bytes.word(at: start), bytes.word(at: start + 8))
    }

    var expiry: WallTime? {
        milliseconds == 0 ? nil : WallTime(milliseconds: min(milliseconds, WallTime.maximum.milliseconds))
    }

    /// How long the header of the flat form is.
    var flatHeaderByteCount: Int { CollectionForm.flatHeaderByteCount + (stamp == 0 ? 0 : 16) }

    /// Writes the first byte of a flat form, and the end of its header.
    func write(toFlat target: borrowing ImageMemory, hasExpiries: Bool) {
        let form = stamp == 0 ? CollectionForm.flat : .flatWithExpiry
        target.store(form.rawValue | (hasExpiries ? CollectionForm.expiriesBit : 0), at: 0)
        guard stamp != 0 else { return }
        target.store(stamp.littleEndian, at: CollectionForm.flatHeaderByteCount)
        target.store(milliseconds.littleEndian, at: CollectionForm.flatHeaderByteCount + 8)
    }
}
