public import Synchronization

extension Atomic<UInt64> {
    /// Adds to a counter that no other thread changes, and returns the sum.
    ///
    /// It loads, adds and stores: an atomic addition takes several times as long. Inlinable for `gridbench store` and `sessions`.
    @inlinable @inline(__always) @discardableResult
    package func increase(by number: UInt64) -> UInt64 {
        let sum = load(ordering: .relaxed) &+ number
        store(sum, ordering: .relaxed)
        return sum
    }
}
