package import GridDeterminism

/// A time in which a loop served no client, and which was so long that clients may have given their requests up.
///
/// Such a client has probably repeated its request at another node, and may have changed the key again since.
package struct Stall: Hashable, Sendable {
    /// Finds stalls in the gaps between the times at which a loop reports that it runs.
    package struct Detector {
        private var last: (instant: Instant, wall: WallTime)?

        package init() {}

        /// Returns the stall that has ended just now, if any; `instant` includes the time for which the machine was suspended.
        package mutating func noteRunning(at instant: Instant, wall: WallTime) -> Stall? {
            defer { last = (instant, wall) }
            guard let last else { return nil }
            let isCertain = instant >= last.instant + Stall.minimumLength
            guard isCertain || wall >= last.wall + Stall.minimumLength else { return nil }
            return Stall(endedAt: instant, isCertain: isCertain)
        }
    }

    /// Input that has waited for less is never old.
    package static let minimumLength = Duration.seconds(2)
    /// What happens within this time of a stall's end counts as simultaneous with it.
    private static let tolerance = Duration.milliseconds(100)

    private let endedAt: Instant
    /// `false` if only the wall clock has jumped: either it was set, or a hypervisor stopped the other clocks.
    private let isCertain: Bool

    /// Whether the input that a connection has waiting at the end of the stall is old, given the ``TCPStream/silence`` of its client.
    package func hasAged(inputAfter silence: Duration?) -> Bool {
        guard let silence else { return isCertain }
        // Input that arrives just as the stall ends was held up too: by a paused kernel, or by a full receive buffer.
        return silence >= Self.minimumLength || isCertain && silence <= Self.tolerance
    }

    /// Whether a connection that is accepted at `instant` has probably waited during the stall.
    package func hasDelayed(acceptAt instant: Instant) -> Bool {
        isCertain && instant <= endedAt + Self.tolerance
    }
}
