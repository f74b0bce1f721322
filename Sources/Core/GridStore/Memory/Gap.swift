/// A free stretch of a ``MixedPage`` that is large enough for an entry, as a view.
///
///     offset  bytes
///          0      8   the next gap of its free list
///          8      8   the previous one
///         16      4   the reference that an entry here would have
///         20      4   the size
///         25      1   the marks, as in an ``Entry``: `gap`
@safe struct Gap: ShelvedBlock {
    static var granuleByteCount: Int { SizeClasses.granuleByteCount }
    /// No entry is shorter than this.
    static var headerByteCount: Int { 32 }

    // Memory safety: the address of at least `headerByteCount` bytes that no reader can see, in a shard that is locked.
    let address: UInt

    init(at address: UInt) {
        self.address = address
    }

    /// Writes the header of a gap.
    init(at address: UInt, reference: EntryReference, byteCount: Int) {
        self.address = address
        unsafe Poison(0..<Self.headerByteCount, from: base).lift()
        unsafe base.storeBytes(of: reference, toByteOffset: 16, as: EntryReference.self)
        unsafe base.storeBytes(of: UInt32(byteCount), toByteOffset: 20, as: UInt32.self)
        unsafe Entry(at: base).marks = .gap
    }

    var reference: EntryReference { unsafe base.load(fromByteOffset: 16, as: EntryReference.self) }

    var byteCount: Int { Int(unsafe base.load(fromByteOffset: 20, as: UInt32.self)) }

    var next: Gap? {
        get { self[0] }
        nonmutating set { self[0] = newValue }
    }

    var previous: Gap? {
        get { self[8] }
        nonmutating set { self[8] = newValue }
    }

    private subscript(offset: Int) -> Gap? {
        get {
            let link = unsafe base.load(fromByteOffset: offset, as: UInt.self)
            return link == 0 ? nil : Gap(at: link)
        }
        nonmutating set {
            unsafe base.storeBytes(of: newValue?.address ?? 0, toByteOffset: offset, as: UInt.self)
        }
    }

    private var base: UnsafeMutableRawPointer {
        unsafe UnsafeMutableRawPointer(bitPattern: address).unsafelyUnwrapped
    }
}
