import GridStore

/// What a ``CommandSession`` waits for.
enum SessionPhase {
    case ready
    case awaitingAnswer(PendingReply)
    case awaitingAnswers(CombinedReply, count: Int)
    /// Without `isUpdate` the continuation hears of failures.
    case awaitingFollowUp(CommandContinuation, isUpdate: Bool?)
    case blocked(Blocking)
    case awaitingQuery(ClusterQueryContinuation)
    case awaitingAdministration
    case closing
    case aborted

    var awaitsAnswer: Bool {
        switch self {
        case .awaitingAnswer, .awaitingAnswers, .awaitingFollowUp, .awaitingQuery, .awaitingAdministration,
            .blocked:
            true
        case .ready, .closing, .aborted: false
        }
    }

    /// Whether those are answers to requests for keys.
    var awaitsRequests: Bool {
        switch self {
        case .awaitingAnswer, .awaitingAnswers, .awaitingFollowUp: true
        case .ready, .awaitingQuery, .awaitingAdministration, .blocked, .closing, .aborted: false
        }
    }

    /// What is needed of the values that are awaited.
    var awaitedPart: ValuePart {
        switch self {
        case .awaitingAnswer(let reply): reply.part
        case .awaitingAnswers(let reply, _): reply.part
        case .ready, .awaitingFollowUp, .awaitingQuery, .awaitingAdministration, .closing, .aborted,
            .blocked:
            .whole
        }
    }
}
