private import CGridMemory
import Synchronization

/// A view of one cache line of the index: twelve *lanes*, each with room for a reference and its tag byte.
///
///     offset  bytes
///          0      4   how many lanes are used (lowest 4 bits), then the number of the overflow bucket plus one
///          4     12   tags
///         16     48   references
///
/// Used lanes have no gaps between them. The holder of the shard's lock writes a word at a time while other threads read. So a reader
/// never sees a torn reference, but may see only some of the changes of one step.
@safe struct HashBucket {
    static let byteCount = 64
    static let laneCount = 12

    private static let countMask: UInt64 = 0xF
    private static let linkMask: UInt64 = 0xFFFF_FFF0

    // Memory safety: points to 64 bytes of a page of the index, 64-byte aligned, which are only used through atomic words:
    // two of eight bytes, then twelve of four. Pages of the index outlive their readers.
    private let base: UnsafeMutableRawPointer

    init(at base: UnsafeMutableRawPointer) {
        unsafe self.base = unsafe base
    }

    /// Count, link and the tags of lanes 0...3.
    private var first: UInt64 {
        @inline(__always) get { unsafe words[0].load(ordering: .acquiring) }
        nonmutating set { unsafe words[0].store(newValue, ordering: .releasing) }
    }

    /// The tags of lanes 4...11.
    private var second: UInt64 {
        @inline(__always) get { unsafe words[1].load(ordering: .acquiring) }
        nonmutating set { unsafe words[1].store(newValue, ordering: .releasing) }
    }

    private var words: UnsafeMutablePointer<Atomic<UInt64>> {
        @inline(__always) get { unsafe base.assumingMemoryBound(to: Atomic<UInt64>.self) }
    }

    @inline(__always)
    private func referenceWord(_ lane: Int) -> UnsafeMutablePointer<Atomic<UInt32>> {
        unsafe (base + (16 &+ lane &* 4)).assumingMemoryBound(to: Atomic<UInt32>.self)
    }

    @inline(__always)
    func prefetch() { unsafe grid_prefetch(base) }

    var count: Int { Int(first & Self.countMask) }

    /// The number of the bucket that continues this one.
    var overflowNumber: Int? {
        @inline(__always) get {
            let link = Int(truncatingIfNeeded: (first & Self.linkMask) >> 4)
            return link == 0 ? nil : link &- 1
        }
        nonmutating set {
            let link = newValue.map { UInt64($0) + 1 } ?? 0
            first = first & ~Self.linkMask | link << 4
        }
    }

    /// Makes the bucket empty.
    func clear() { first = 0 }

    @inline(__always)
    func reference(at lane: Int) -> EntryReference {
        EntryReference(rawValue: unsafe referenceWord(lane).pointee.load(ordering: .acquiring))
    }

    func tag(at lane: Int) -> UInt8 {
        UInt8(truncatingIfNeeded: lane < 4 ? first >> UInt64(32 + lane * 8) : second >> UInt64(lane * 8 - 32))
    }

    func replace(at lane: Int, with reference: EntryReference) {
        precondition(lane < count, "lane \(lane) of \(count)")
        unsafe referenceWord(lane).pointee.store(reference.rawValue, ordering: .releasing)
    }

    func replace(at lane: Int, with reference: EntryReference, tag: UInt8) {
        replace(at: lane, with: reference)
        setTag(tag, at: lane)
    }

    /// Adds a reference behind the used lanes.
    ///
    /// - Precondition: a lane is free.
    func append(_ reference: EntryReference, tag: UInt8) {
        let lane = count
        precondition(lane < Self.laneCount, "the bucket is full")
        unsafe referenceWord(lane).pointee.store(reference.rawValue, ordering: .releasing)
        setTag(tag, at: lane)
        first += 1
    }

    func removeLast() {
        precondition(count > 0, "the bucket is empty")
        first -= 1
    }

    private func setTag(_ tag: UInt8, at lane: Int) {
        let shift = UInt64(lane < 4 ? 32 + lane * 8 : lane * 8 - 32)
        let mask = ~(UInt64(0xFF) << shift)
        if lane < 4 {
            first = first & mask | UInt64(tag) << shift
        } else {
            second = second & mask | UInt64(tag) << shift
        }
    }

    /// The used lanes whose tag is `tag` in the bits of `mask`.
    @inline(__always)
    func lanes(matching tag: UInt8, mask: UInt8 = 0xFF) -> BitPositions<UInt32> {
        let (first, second) = (first, second)
        // The first four bytes are no tags, and tags behind the used lanes are left over from earlier entries.
        let lanes = grid_equal_bytes(first, second, tag, mask) >> 4
        return BitPositions(bits: lanes & (1 &<< UInt32(truncatingIfNeeded: first & Self.countMask) &- 1))
    }
}
