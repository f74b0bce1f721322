import GridCommandLine

#if canImport(Glibc)
    import Glibc
#else
    import Darwin
#endif

/// Exponential backoff for retries after a server's temporary errors; the pauses add up to about a minute.
struct Backoff {
    private static let pauseCount = 16

    private var count = 0

    /// Returns `false` at once when the pauses are used up.
    mutating func pause() throws(CommandProblem) -> Bool {
        guard count < Self.pauseCount else { return false }
        Self.sleep(.milliseconds(min(50 << count, 6_000)))
        count += 1
        try ImportProgress.requireNoInterruption()
        return true
    }

    static func sleep(_ duration: Duration) { usleep(UInt32(duration / .microseconds(1))) }
}
