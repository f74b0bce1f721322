internal import GridIdentity
internal import GridReplication

/// Why the cache could not do what it was asked to; a failure is never reported as a missing key.
///
/// If a call writes many keys with the concern `local`, "Nothing changed" refers only to the key that failed.
@nonexhaustive
public enum GridCacheError: Error, Hashable, Sendable {
    /// The options contradict one another or are out of range; one sentence for each problem.
    case invalidOptions([String])
    /// The member cannot listen at its address; the text says why and where.
    case cannotListen(String)
    /// The key is empty or longer than the limit. Nothing changed.
    case invalidKey(byteCount: Int, maximum: Int)
    /// The value is longer than the limit, or does not fit into the memory limit. Nothing changed.
    case valueTooLarge(byteCount: Int, maximum: Int)
    /// Too few owners of the key answered in time. A write may have been applied.
    case timedOut(answered: Int, required: Int, silentMembers: [String])
    /// Too few owners of the key can be reached. A write may have reached those that answered, and may be applied
    /// by the others when they can be reached again.
    case ownersUnreachable(answered: Int, required: Int, unreachableMembers: [String])
    /// No owner of the key can prove that it has every write up to the staleness bound, because it is unknown which writes these
    /// members have accepted. Without a bound the key may be readable.
    case stalenessUnproven(holdingBack: [String])
    /// The owners of the key hold only what is older than the version that the read names: that write has not reached them yet, or is
    /// lost. Try again, or write the key anew.
    case outdated
    /// An owner refused the write, because the clock of this member is too far ahead.
    case clockTooFarAhead
    /// Too many requests are waiting. Nothing changed; try again later.
    case overloaded(pending: Int, maximum: Int)
    /// The member has not found its cluster yet. Nothing changed; see ``GridCache/waitUntilReady(timeout:)``.
    case notReady
    /// The member was shut down, is shutting down, or another process took its name. Nothing changed.
    ///
    /// The body of a lock or a loader that the shutdown has cancelled may have done a part of its work.
    case shutDown
    /// The value under the key is not UTF-8, although a `String` was asked for.
    case notText(byteCount: Int)
    /// The value under the key is not a 64-bit integer in decimal digits. Nothing changed.
    case notAnInteger
    /// The sum exceeds 64 bits, or the type of its namespace. Nothing changed.
    case integerOverflow
    /// The value under the key is not what the namespace's codec expects; `reason` is the codec's error.
    case undecodable(key: String, reason: String)
    /// A tag is empty or too long, or there are too many; the text says which. Nothing changed.
    case invalidTags(String)
    /// No load has given a value within the namespace's timeout.
    case loadTimedOut(after: Duration)
    /// Other writers changed the key during each of this many attempts. Nothing changed.
    case contended(attemptCount: Int)
    /// The member has reached its limit of watchers, or the cluster its limit of watched keys and prefixes.
    case tooManyWatchers(maximum: Int)
    /// Another task is waiting for the next change of the same feed. No change was taken.
    case concurrentIteration
    /// No snapshot was saved; the text says why. Earlier ones are unharmed.
    case snapshotFailed(String)
    /// The key holds a hash, a set, a sorted set or a list, which only clients of the Redis protocol can read. Nothing changed.
    case notAString
    /// The key's primary is full, and ``GridCache/Options/evictionPolicy`` lets it make no room. Nothing changed.
    case outOfMemory
    /// The key is in a backoff after failed loads whose error this member does not have; a load may begin after `retryAfter`.
    case loadFailed(key: String, retryAfter: Duration)
    /// A loader has asked for its own key, directly or through the loaders of other keys.
    ///
    /// A task that a loader starts counts as part of that loader, unless it is detached. A cycle across members is not detected;
    /// those loads wait until ``NamespaceOptions/timeout``.
    case recursiveLoad(key: String)
    /// The task was cancelled before the answer arrived.
    ///
    /// A write that had been sent by then `mayBeApplied`, also after this error; one that had not is never applied.
    case cancelled(mayBeApplied: Bool)
    /// Loaders work without the cluster for the keys of these primaries, or for all keys if the member knows no owner.
    case degraded(silentMembers: [String])
    /// A call names more keys than one transaction can change. Nothing changed.
    case tooManyKeys(count: Int, maximum: Int)

    init(_ failure: OperationFailure) {
        switch failure {
        case .timedOut(let answered, let required, let silent):
            self = .timedOut(answered: answered, required: required, silentMembers: silent.map(\.name))
        case .ownersUnreachable(let answered, let required, let unreachable):
            self = .ownersUnreachable(
                answered: answered, required: required, unreachableMembers: unreachable.map(\.name))
        case .invalidKey(let byteCount, let maximum):
            self = .invalidKey(byteCount: byteCount, maximum: maximum)
        case .valueTooLarge(let byteCount, let maximum):
            self = .valueTooLarge(byteCount: byteCount, maximum: maximum)
        case .stalenessUnproven(let holders):
            self = .stalenessUnproven(holdingBack: holders.map(\.name))
        case .outdated: self = .outdated
        case .notAString: self = .notAString
        case .outOfMemory: self = .outOfMemory
        case .clockTooFarAhead: self = .clockTooFarAhead
        case .overloaded(let pending, let maximum): self = .overloaded(pending: pending, maximum: maximum)
        case .postponed: preconditionFailure("a postponed request begins again")
        case .notReady: self = .notReady
        case .shuttingDown: self = .shutDown
        }
    }
}
