/// The allocation sizes that entries are rounded up to: the class of an entry is its size in granules of 16 bytes.
struct SizeClasses {
    static let granuleByteCount = 16
    /// The largest class that gets uniform pages however few entries it has; with more such classes, their half-empty last pages
    /// would waste too much memory.
    static let largestSmall = 16

    /// The largest class; larger entries are allocated on their own.
    let largest: Int

    init(largestPlaceByteCount: Int) { largest = largestPlaceByteCount / Self.granuleByteCount }

    /// The class of an entry of `byteCount` bytes, or `nil` when it is allocated on its own.
    @inline(__always)
    func sizeClass(forByteCount byteCount: Int) -> Int? {
        let sizeClass = Self.granules(forByteCount: byteCount)
        return sizeClass <= largest ? sizeClass : nil
    }

    @inline(__always)
    static func granules(forByteCount byteCount: Int) -> Int {
        (byteCount &+ granuleByteCount &- 1) >> granuleByteCount.trailingZeroBitCount
    }
}
