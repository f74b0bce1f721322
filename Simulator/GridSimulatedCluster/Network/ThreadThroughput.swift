package import GridDeterminism

/// What messages cost the threads that write and read them, if the scenario limits their throughput.
///
/// A thread that is behind sends late and reads late. Its timers stay on time, and nothing of this is a fault.
extension Connection.End {
    /// When the thread at this end has done with all bytes so far.
    package func freeAt(_ now: Instant) -> Instant {
        max(now, life?.threadsFreeAt[machine.index] ?? now)
    }

    /// Occupies that thread with more bytes; returns when it has done with them.
    @discardableResult
    package func spend(byteCount: Int, perSecond rate: Int?, at now: Instant) -> Instant {
        guard let rate, let life else { return now }
        let time = freeAt(now) + .nanoseconds(byteCount * 1_000_000_000 / rate)
        life.threadsFreeAt[machine.index] = time
        return time
    }
}
