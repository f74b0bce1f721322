public import Synchronization

/// A value protected by a mutex whose synchronisation the thread sanitizer can observe.
///
/// The kernel hands over a contended `Mutex` (Swift 6.3.1 on Linux), which the sanitizer does not notice. So each holder also
/// loads the atomic `baton` first and stores it last, which shows the sanitizer the same ordering and costs two instructions.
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

    /// Calls `body` with the value while holding the lock, waiting for the lock if necessary.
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

    /// Calls `body` with the value while holding the lock; does nothing if another thread holds it.
    @inlinable @inline(__always)
    package func withLockIfAvailable(_ body: (inout sending Value) -> Void) {
        mutex.withLockIfAvailable { value in
            _ = baton.load(ordering: .acquiring)
            defer { baton.store(true, ordering: .releasing) }
            body(&value)
        }
    }
}
