package import GridDeterminism

/// Limits for how long a session carries out the requests that it has received, so that costly ones do not block its thread.
package struct TimeSlice {
    private static let lengthInMilliseconds: UInt64 = 2

    /// Whether the session takes no further requests until ``renew()``.
    package private(set) var isOver = false

    private let clock: (() -> WallTime)?
    /// When the session was last asked to go on, and how many commands it had taken by then.
    private var beginning = (time: WallTime?.none, commandCount: UInt64(0))

    /// Creates a time slice, which never ends if there is no `clock`.
    package init(clock: (() -> WallTime)? = nil) { self.clock = clock }

    package mutating func renew() { (isOver, beginning.time) = (false, nil) }

    /// Returns whether the session may take more requests; the first ones of a slice are always taken, without reading the clock.
    @inline(__always)
    mutating func hasTime(afterCommands commandCount: UInt64, since now: WallTime) -> Bool {
        if beginning.time != now {
            beginning = (now, commandCount)
        } else if commandCount != beginning.commandCount {
            return !review(since: now)
        }
        return !isOver
    }

    /// Looks at the clock; returns whether the slice is over.
    mutating func review(since now: WallTime) -> Bool {
        if !isOver, let clock {
            isOver = clock().milliseconds > now.milliseconds &+ Self.lengthInMilliseconds
        }
        return isOver
    }

    /// Notes that the session has no requests left, so that the next ones begin a new slice.
    mutating func rest() { beginning.time = nil }
}
