import GridStore

/// What a ``CommandSession`` waits for.
enum SessionPhase {
    case ready
    case awaitingAnswer(PendingReply)
    case awaitingAnswers(CombinedReply, count: Int)
    /// If `isUpdate` is `nil`, failed answers go to the continuation instead of becoming an error reply.
    case awaitingFollowUp(CommandContinuation, isUpdate: Bool?, part: ValuePart = .whole)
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

    /// Whether the session waits for answers to cache requests.
    var awaitsRequests: Bool {
        switch self {
        case .awaitingAnswer, .awaitingAnswers, .awaitingFollowUp: true
        case .ready, .awaitingQuery, .awaitingAdministration, .blocked, .closing, .aborted: false
        }
    }

    /// The part of each awaited value that the command needs.
    var awaitedPart: ValuePart {
        switch self {
        case .awaitingAnswer(let reply): reply.part
        case .awaitingAnswers(let reply, _): reply.part
        case .awaitingFollowUp(_, _, let part): part
        case .ready, .awaitingQuery, .awaitingAdministration, .closing, .aborted, .blocked:
            .whole
        }
    }
}
