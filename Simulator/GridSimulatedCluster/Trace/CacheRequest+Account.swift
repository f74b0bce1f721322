import GridNode
import GridReplication
import GridStore

extension CacheRequest {
    /// The request in a few words.
    package var account: String {
        switch self {
        case .read(_, let level, _): "read \(level)"
        case .orderedRead: "read at the primary"
        case .boundedRead(_, let staleness): "read of the last \(staleness)"
        case .update(let update, let concern):
            switch update.value {
            case .store: "store, \(update.condition), \(concern)"
            case .keep: "change the expiry, \(concern)"
            case .delete: "delete, \(update.condition), \(concern)"
            case .edit: "edit, \(update.condition), \(concern)"
            }
        case .transaction(let transaction, let concern): "\(transaction.steps.count) steps, \(concern)"
        }
    }
}

extension CacheAnswer {
    /// The kind of answer in a word.
    package var account: String {
        switch self {
        case .found: "found"
        case .missing: "missing"
        case .updated(let result): result.isApplied ? "applied" : "skipped"
        case .decided(let answers): answers == nil ? "declined" : "decided"
        case .failed(let failure): failure.account
        }
    }
}

extension OperationFailure {
    /// The kind of failure in a word.
    package var account: String {
        switch self {
        case .timedOut: "timed out"
        case .ownersUnreachable: "unreachable"
        case .outdated: "outdated"
        case .stalenessUnproven: "staleness unproven"
        case .invalidKey: "invalid key"
        case .valueTooLarge: "too large"
        case .clockTooFarAhead: "clock too far ahead"
        case .outOfMemory: "out of memory"
        case .overloaded: "overloaded"
        case .shuttingDown: "shutting down"
        case .notReady: "not ready"
        case .notAString: "not a string"
        case .postponed: "postponed"
        }
    }
}
