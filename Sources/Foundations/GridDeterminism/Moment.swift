/// The readings of the driver's clocks at one event: the monotonic clock for timeouts, and the wall clock for timestamps.
@usableFromInline
package struct Moment: Hashable, Sendable {
    @usableFromInline
    package let instant: Instant
    @usableFromInline
    package let wall: WallTime

    @inlinable
    package init(instant: Instant, wall: WallTime) {
        self.instant = instant
        self.wall = wall
    }
}
