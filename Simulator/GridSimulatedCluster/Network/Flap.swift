/// A way between members that keeps going down, as one behind a loose plug or a switch that restarts does.
package struct Flap: Hashable, Sendable {
    package var sources: [Int]
    package var targets: [Int]
    /// Whether the ways back stay open.
    package var isOneWay: Bool
    /// How long nothing passes each time.
    package var downTime: Duration
    /// How long everything passes then.
    package var upTime: Duration

    package init(
        from sources: [Int], to targets: [Int], isOneWay: Bool, downTime: Duration, upTime: Duration
    ) {
        precondition(downTime > .zero && upTime > .zero, "down for \(downTime) and up for \(upTime)")
        self.sources = sources
        self.targets = targets
        self.isOneWay = isOneWay
        self.downTime = downTime
        self.upTime = upTime
    }

    /// Every direction that fails, as a source and a target.
    package var ways: [(Int, Int)] {
        let there = sources.flatMap { source in targets.filter { $0 != source }.map { (source, $0) } }
        return isOneWay ? there : there + there.map { ($1, $0) }
    }
}
