extension GridCacheError: CustomStringConvertible {
    /// What happened, with the numbers, and what to do about it where that is known.
    public var description: String {
        switch self {
        case .invalidOptions(let problems):
            "invalid options: \(problems.joined(separator: "; "))"
        case .cannotListen(let reason):
            reason
        case .invalidKey(let byteCount, let maximum):
            "a key must have 1 to \(maximum) bytes, not \(byteCount)"
        case .valueTooLarge(let byteCount, let maximum):
            "the value of \(byteCount) bytes exceeds the limit of \(maximum)"
        case .timedOut(let answered, let required, let silent):
            "\(answered) of \(required) required owners answered in time"
                + Self.list(silent, as: "no reply from") + "; the outcome of the request is unknown"
        case .ownersUnreachable(let answered, let required, let unreachable):
            "\(answered) of \(required) required owners are reachable"
                + Self.list(unreachable, as: "cannot reach")
        case .stalenessUnproven(let members):
            "no owner can prove that it has every write up to the staleness bound"
                + (members.isEmpty ? "" : "; waiting for \(members.joined(separator: ", "))")
        case .outdated:
            "the owners hold only versions older than the requested one; try again, or rewrite the key"
        case .clockTooFarAhead:
            "an owner rejected the write because this member's clock is too far ahead; check time "
                + "synchronization"
        case .overloaded(let pending, let maximum):
            "overloaded: \(pending) requests are pending and the limit is \(maximum); try again later"
        case .notReady:
            "the member has not joined its cluster yet"
        case .shutDown:
            "the member is no longer running: it was shut down, or another process took its name"
        case .notAString:
            "the key holds a hash, set, sorted set or list; read it with a Redis client, or replace or delete it"
        case .outOfMemory:
            "out of memory, and the eviction policy allows no eviction; delete keys, or raise the memory limit"
        case .notText(let byteCount):
            "the \(byteCount) bytes of the value are not UTF-8 text"
        case .notAnInteger:
            "the value is not a decimal integer, so it cannot be incremented"
        case .integerOverflow:
            "the result overflows a 64-bit integer, or the type of its namespace"
        case .undecodable(let key, let reason):
            "the value of \(key.debugDescription) cannot be decoded: \(reason); overwrite it, or read it with a loader"
        case .invalidTags(let problem):
            problem
        case .loadTimedOut(let timeout):
            "no load gave a value within \(timeout); check the origin, or raise the namespace's timeout"
        case .loadFailed(let key, let time):
            "the latest loads of \(key.debugDescription) have failed; check the origin, and try again in \(time)"
        case .recursiveLoad(let key):
            "a loader that asks for \(key.debugDescription) waits for itself; read that value from its origin instead"
        case .cancelled(let mayBeApplied):
            "the task was cancelled; " + (mayBeApplied ? "the write may still be applied" : "nothing changed")
        case .degraded(let silent):
            "the cluster does not answer, so loaders cache their results in this process"
                + Self.list(silent, as: "no reply from")
        case .contended(let attemptCount):
            "other writers changed the key during each of \(attemptCount) attempts; nothing changed, try again"
        case .tooManyWatchers(let maximum):
            "the limit of \(maximum) watchers or watched prefixes is reached; watch one prefix instead of many keys"
        case .tooManyKeys(let count, let maximum):
            "\(count) keys are more than the \(maximum) that can be changed together; split the call"
        case .concurrentIteration:
            "two tasks iterate over one feed of changes; call changes() once for each task"
        case .snapshotFailed(let reason):
            "no snapshot was saved: \(reason)"
        }
    }

    private static func list(_ members: [String], as label: String) -> String {
        members.isEmpty ? "" : "; \(label) \(members.joined(separator: ", "))"
    }
}
