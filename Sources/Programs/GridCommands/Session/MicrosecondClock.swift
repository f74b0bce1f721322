import GridDeterminism
private import Synchronization

/// The clock behind the `TIME` command, which any thread may use.
///
/// Rate limiters use the time as a request ID, so a node never returns the same time twice, unless its clock is set back.
package final class MicrosecondClock: Sendable {
    /// If the clock is this far behind the last returned time, it counts as having been set back.
    private static let longestLeadInMicroseconds: UInt64 = 1_000_000

    private let read: @Sendable () -> UInt64
    private let latest = Atomic<UInt64>(0)

    /// Creates a clock; `read` returns the system's microseconds since 1970, and without it only a command's start time is used.
    package init(reading read: @escaping @Sendable () -> UInt64 = { 0 }) { self.read = read }

    /// The microseconds since 1970 for a command that began at `wall`, which may follow the clocks of other members.
    func next(since wall: WallTime) -> UInt64 {
        let reading = max(read(), wall.milliseconds * 1_000)
        var told = latest.load(ordering: .relaxed)
        while true {
            let next = told >= reading && told - reading < Self.longestLeadInMicroseconds ? told + 1 : reading
            let (isExchanged, original) = latest.weakCompareExchange(
                expected: told, desired: next, ordering: .relaxed)
            if isExchanged { return next }
            told = original
        }
    }
}
