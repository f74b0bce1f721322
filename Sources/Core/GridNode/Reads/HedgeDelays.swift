import GridPlacement
import GridReplication

/// How long a read waits before it asks another owner as well: the p95 of the first owner's response times.
struct HedgeDelays: Sendable {
    /// A read waits this many times as long for an owner in this node's zone, because the hedge is likely to go to another zone.
    private static let crossingFactor = 16

    private let range: ClosedRange<Duration>
    private var ownership = Ownership.none
    /// How soon each member of that ownership answers.
    private var answerTimes: [AnswerTime] = []

    init(_ configuration: DataPlaneConfiguration) {
        range = min(configuration.minimumHedgeDelay, configuration.hedgeDelay)...configuration.hedgeDelay
    }

    mutating func ownershipChanged(to ownership: Ownership) {
        answerTimes = ownership.table.indexes(in: self.ownership.table).map { former in
            former.map { answerTimes[Int($0)] } ?? AnswerTime()
        }
        self.ownership = ownership
    }

    mutating func noteAnswer(of node: UInt16, in ownership: Ownership, after time: Duration) {
        if ownership === self.ownership { answerTimes[Int(node)].add(time) }
    }

    /// The hedge delay of a read whose first `step` asks one or more owners.
    func delay(after step: ReadOperation.Step, _ ownership: Ownership) -> Duration {
        guard case .ask(let nodes) = step, ownership === self.ownership else { return range.upperBound }
        let slowest =
            nodes.lazy.map { answerTimes[Int($0)].bound ?? range.upperBound }.max() ?? range.upperBound
        return delay(max(slowest, range.lowerBound), ofAsking: nodes.last, ownership.proximity)
    }

    /// The hedge delay of a batch, which grows with `count`: hedging a large batch would multiply the load of a
    /// merely busy cluster.
    func delay(ofBatchTo node: UInt16, count: Int, _ ownership: Ownership) -> Duration {
        let usual = ownership === self.ownership ? answerTimes[Int(node)].bound : nil
        return delay(
            max(usual ?? range.upperBound, range.lowerBound) * count, ofAsking: node, ownership.proximity)
    }

    private func delay(_ usual: Duration, ofAsking node: UInt16?, _ proximity: Proximity) -> Duration {
        guard _slowPath(proximity.spansZones || proximity.hasFarMembers), let node else {
            return min(usual, range.upperBound)
        }
        guard proximity.spansZones, proximity.zone(of: node).isLocal else {
            let roundTrip = proximity.roundTrip(to: node)
            return min(max(usual, roundTrip * 5 / 4), range.upperBound + roundTrip)
        }
        return min(usual * Self.crossingFactor, range.upperBound)
    }
}
