import GridDeterminism

/// What messages cost the threads that write and read them, if the scenario limits their throughput.
///
/// A thread that is behind sends late and reads late. Its timers stay on time, and nothing of this is a fault.
extension World {
    /// When the thread at one end of a connection has done with all bytes so far.
    func freeAt(_ end: Connection.End) -> Instant {
        guard scenario.threadBytesPerSecond != nil, let life = end.life else { return now }
        return max(now, life.threadsFreeAt[end.machine.index])
    }

    /// Occupies that thread with more bytes; returns when it has done with them.
    @discardableResult
    func spend(byteCount: Int, at end: Connection.End) -> Instant {
        guard let rate = scenario.threadBytesPerSecond, let life = end.life else { return now }
        let time = freeAt(end) + .nanoseconds(byteCount * 1_000_000_000 / rate)
        life.threadsFreeAt[end.machine.index] = time
        return time
    }
}
