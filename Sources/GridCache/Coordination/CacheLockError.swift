/// Why ``GridCache/GridCache/withLock(_:leaseDuration:waitingAtMost:_:)`` did not run its body under the lock to the end.
///
/// The call can also throw ``GridCacheError``. It does so if the owners did not answer for as long as it waited. It throws
/// ``GridCacheError/shutDown`` if a shutdown has cancelled the body, and the body throws `CancellationError`. Renewals end when the
/// member stops, so the lock of a body that outlasts the shutdown stays taken until its lease ends.
@nonexhaustive
public enum CacheLockError: Error, Hashable, Sendable {
    /// The lease is shorter than a second or longer than a day. The body did not run.
    case invalidLeaseDuration(Duration)
    /// Others held the lock for as long as the caller waited. The body did not run.
    case timedOut(name: String, after: Duration)
    /// The lock could not be renewed in time, or was gone, while the body ran; another holder may have run beside it.
    ///
    /// A lock whose entry is deleted, flushed or evicted is free at once. Its holder finds out at its next renewal or its
    /// release.
    case lost(name: String)
}

extension CacheLockError: CustomStringConvertible {
    /// What happened, and what to do about it.
    public var description: String {
        switch self {
        case .invalidLeaseDuration(let duration):
            "leaseDuration must be between a second and a day, not \(duration)"
        case .timedOut(let name, let timeout):
            "the lock \(name) was not free within \(timeout); try again, or raise waitingAtMost"
        case .lost(let name):
            "the lock \(name) was lost while its body ran; check the body's effects, and raise leaseDuration "
                + "if pauses or network faults outlast it"
        }
    }
}
