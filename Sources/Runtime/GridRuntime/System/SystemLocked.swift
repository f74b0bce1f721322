private import CUV

/// A value behind the system's own mutex, for critical sections that make system calls.
///
/// The holder of such a lock is often preempted by the thread that it wakes. Threads that wait for a `Locked` spin, and are then handed the
/// lock in turn; with more loops than processors, that made channel messages take twice as long.
@safe final class SystemLocked<Value>: @unchecked Sendable {
    // Proof of `@unchecked Sendable`: `value` is reached in `withLock` only.

    private let mutex: UnsafeMutablePointer<uv_mutex_t>
    private var value: Value

    init(_ value: sending Value) {
        self.value = value
        unsafe mutex = .allocate(capacity: 1)
        let status = unsafe uv_mutex_init(mutex)
        precondition(status == 0, "no mutex can be made: \(SystemErrorCode(rawValue: status))")
    }

    deinit {
        // Safe because no reference is left, so no thread holds the lock.
        unsafe uv_mutex_destroy(mutex)
        unsafe mutex.deallocate()
    }

    /// Runs `body` with exclusive access to the value.
    func withLock<Result>(_ body: (inout Value) -> Result) -> Result {
        // Safe because the mutex was initialised and is never moved.
        unsafe uv_mutex_lock(mutex)
        defer { unsafe uv_mutex_unlock(mutex) }
        return body(&value)
    }
}
