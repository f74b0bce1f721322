import GridPlacement
import GridReplication

/// After how long a read asks another owner as well: when the first one has taken longer than 19 of 20 of its answers do.
struct HedgeDelays: Sendable {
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

    /// How long those have who are asked first.
    func delay(after step: ReadOperation.Step, _ ownership: Ownership) -> Duration {
        guard case .ask(let nodes) = step, ownership === self.ownership else { return range.upperBound }
        let slowest =
            nodes.lazy.map { answerTimes[Int($0)].bound ?? range.upperBound }.max() ?? range.upperBound
        return min(max(slowest, range.lowerBound), range.upperBound)
    }
}
