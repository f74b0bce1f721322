import GridDeterminism
private import Synchronization

/// The time that `TIME` tells; from any thread.
///
/// Rate limiters use it as the name of a request, so a node never tells the same time twice, unless its clock is set back.
package final class MicrosecondClock: Sendable {
    /// A clock that is further behind what was told has been set back.
    private static let longestLeadInMicroseconds: UInt64 = 1_000_000

    private let read: @Sendable () -> UInt64
    private let latest = Atomic<UInt64>(0)

    /// `read` gives the microseconds since 1970 by the machine's clock; without it, the time of a command is all that is known.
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
