private import CUV

/// A value that one thread at a time may touch, behind the system's own mutex: for holders that call the system.
///
/// Such a holder often loses the processor to the thread that it wakes. Who waits for a `Locked` spins, and is then handed the lock
/// in turn; with more loops than processors, messages to channels took twice as long that way.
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
        // Nobody holds a reference, so nobody holds the lock.
        unsafe uv_mutex_destroy(mutex)
        unsafe mutex.deallocate()
    }

    /// Runs `body` with exclusive access to the value.
    func withLock<Result>(_ body: (inout Value) -> Result) -> Result {
        // The mutex was initialised and is never moved.
        unsafe uv_mutex_lock(mutex)
        defer { unsafe uv_mutex_unlock(mutex) }
        return body(&value)
    }
}
