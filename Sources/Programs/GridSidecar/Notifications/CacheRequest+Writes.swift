import GridReplication
import GridVersioning

extension CacheRequest {
    /// The updates among the request, each with the version that it has given its key if `answer` says that it was applied.
    func writes(answeredBy answer: CacheAnswer?) -> [(update: EntryUpdate, version: Version?)] {
        func version(in answer: CacheAnswer?) -> Version? {
            if case .updated(let result) = answer, result.isApplied { result.version } else { nil }
        }
        switch self {
        case .read, .boundedRead, .orderedRead:
            return []
        case .update(let update, _):
            return update.isRead ? [] : [(update, version(in: answer))]
        case .transaction(let transaction, _):
            var answers: ArraySlice<CacheAnswer> = []
            if case .decided(let steps?) = answer { answers = steps[...] }
            return transaction.steps.compactMap { step in
                let answer = answers.popFirst()
                guard case .update(let update) = step, !update.isRead else { return nil }
                return (update, version(in: answer))
            }
        }
    }
}
