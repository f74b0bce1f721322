private import CGridMemory

/// Makes a use after free in the store's own memory visible, in debug, sanitizer and fuzzer builds.
///
/// To the address sanitizer, a ``MemoryPool`` is one valid mapping. So the store itself overwrites what it retires or frees, and
/// tells the sanitizer. A release build does neither.
@safe struct Poison {
    static var isEnabled: Bool {
        #if DEBUG || GRID_FUZZER
            true
        #else
            false
        #endif
    }

    // Memory safety: the bytes lie in the store's memory, and no thread may use them.
    private let start: UnsafeMutableRawPointer?
    private let byteCount: Int

    /// Covers the bytes at these offsets from `base`.
    @inline(__always)
    init(_ offsets: Range<Int>, from base: UnsafeMutableRawPointer?) {
        unsafe start = base?.advanced(by: offsets.lowerBound)
        byteCount = offsets.count
    }

    @inline(__always)
    func apply() { if Self.isEnabled { unsafe grid_poison(start, byteCount) } }

    /// Allows the bytes to be used again; their content is undefined.
    @inline(__always)
    func lift() { if Self.isEnabled { unsafe grid_unpoison(start, byteCount) } }
}
