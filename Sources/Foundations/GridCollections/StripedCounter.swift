public import Synchronization

/// A counter that many threads add to at once, each mostly in a cache line of its own.
///
/// Inlinable for the hits of `gridbench app`.
@usableFromInline
package struct StripedCounter: ~Copyable, Sendable {
    /// Sixteen counters, a cache line apart.
    @usableFromInline let stripes = InlineArray<128, Atomic<UInt64>> { _ in Atomic(0) }

    package init() {}

    package var total: UInt64 { stripes.indices.reduce(0) { $0 + stripes[$1].load(ordering: .relaxed) } }

    @inlinable @inline(__always)
    package func increment() {
        var marker: UInt8 = 0
        // Safe because the pointer is never dereferenced; its address selects a stripe, since each thread has its own stack.
        let address = unsafe withUnsafePointer(to: &marker) { UInt(bitPattern: $0) }
        let stripe = Int(((address >> 16) &* 0x9E37_79B9_7F4A_7C15) >> 60)
        stripes[stripe &* 8].wrappingAdd(1, ordering: .relaxed)
    }
}
