public import Synchronization

/// A value that one thread at a time may touch, behind a lock that the thread sanitizer sees through.
///
/// When a `Mutex` is contended it is the kernel that hands it over (Swift 6.3.1 on Linux), which the sanitizer does not notice.
/// A word that each holder reads first and writes last tells it the same, for two instructions.
///
/// Inlinable for the writes of `gridbench store`.
@usableFromInline
package struct Locked<Value: ~Copyable>: ~Copyable, Sendable {
    @usableFromInline let baton = Atomic(false)
    @usableFromInline let mutex: Mutex<Value>

    @inlinable
    package init(_ value: consuming sending Value) {
        mutex = Mutex(value)
    }

    /// Calls `body` with the value, when nobody else has it.
    @inlinable @inline(__always)
    package func withLock<Result: ~Copyable, Failure: Error>(
        _ body: (inout sending Value) throws(Failure) -> sending Result
    ) throws(Failure) -> sending Result {
        try mutex.withLock { (value) throws(Failure) in
            _ = baton.load(ordering: .acquiring)
            defer { baton.store(true, ordering: .releasing) }
            return try body(&value)
        }
    }

    /// Calls `body` with the value, unless somebody else has it.
    @inlinable @inline(__always)
    package func withLockIfAvailable(_ body: (inout sending Value) -> Void) {
        mutex.withLockIfAvailable { value in
            _ = baton.load(ordering: .acquiring)
            defer { baton.store(true, ordering: .releasing) }
            body(&value)
        }
    }
}
