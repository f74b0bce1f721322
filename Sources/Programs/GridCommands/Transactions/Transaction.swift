import GridReplication
import GridVersioning

/// The watched keys and queued commands of a client's `MULTI` transaction.
///
/// The commands run atomically unless ``TransactionForm`` is `separate`. In that case they run one after the other, and other clients
/// can see intermediate states. The versions of the watched keys are then checked before the first command. The first write is also
/// conditional on the version of its key, if that is watched. An owner checks the condition, so if several clients read, modify and
/// write one key, only one of them succeeds.
struct Transaction: Sendable {
    private enum Phase {
        case watching
        case queueing
        /// The commands are executing but have changed nothing yet, so the transaction can still be aborted.
        case undecided
        case executing
    }

    private(set) var watchedKeys: [SlotTransaction.Requirement] = []
    /// The index in ``watchedKeys`` at which each key first appears.
    private var watchedIndices: [[UInt8]: Int] = [:]
    private var phase = Phase.watching
    /// Whether a command was rejected while queueing, so that `EXEC` must fail with `EXECABORT`.
    private(set) var isSpoilt = false
    private(set) var queue: [RESPRequest] = []
    private(set) var queuedByteCount = 0
    private var hasAwaitedMessages = false
    private var position = 0
    /// Whether the change that is being decided was made to depend on the version of a watched key.
    private var isConditional = false

    var isQueueing: Bool { if case .queueing = phase { true } else { false } }
    var isUndecided: Bool { if case .undecided = phase { true } else { false } }
    var isExecuting: Bool {
        switch phase {
        case .undecided, .executing: true
        case .watching, .queueing: false
        }
    }

    /// Returns, once for a transaction that may unsubscribe, whether its `EXEC` has to wait for the messages under way.
    mutating func awaitsMessages(before request: RESPRequest) -> Bool {
        guard isQueueing, request.isKeyword("EXEC", at: 0), !hasAwaitedMessages else { return false }
        hasAwaitedMessages = true
        return queue.contains(where: CommandTable.standard.isForListeners)
    }

    /// Adds keys; watching a key again takes no more memory.
    ///
    /// One key with two versions is enough to make `EXEC` fail, so only the first such pair is kept.
    mutating func watch(_ keys: [SlotTransaction.Requirement]) {
        for watched in keys {
            if let index = watchedIndices[watched.key] {
                let hasConflict = watchedKeys.count > watchedIndices.count
                if hasConflict || watchedKeys[index] == watched { continue }
            } else {
                watchedIndices[watched.key] = watchedKeys.count
            }
            watchedKeys.append(watched)
        }
    }

    mutating func begin() { phase = .queueing }

    mutating func spoil() { isSpoilt = true }

    mutating func append(_ request: RESPRequest) {
        queue.append(request.copy)
        queuedByteCount += request.byteCount
    }

    /// From here on the queued commands are carried out.
    mutating func execute() { phase = watchedKeys.isEmpty ? .executing : .undecided }

    /// The command that is being carried out, or was just now.
    var current: RESPRequest? { position > 0 ? queue[position - 1] : nil }

    /// The next command; `nil` after the last one.
    mutating func next() -> RESPRequest? {
        guard position < queue.count else { return nil }
        position += 1
        return queue[position - 1]
    }

    /// Makes the first change depend on the version of its key, if that is watched.
    mutating func guarding(_ request: CacheRequest) -> CacheRequest {
        guard isUndecided, request.isUpdate else { return request }
        phase = .executing
        guard case .update(var update, let concern) = request else { return request }
        guard let watched = watchedKeys.last(where: { $0.key == update.key }) else { return request }
        switch (update.condition, watched.version) {
        case (.always, let version?), (.ifPresent, let version?): update.condition = .ifVersion(version)
        case (.always, nil): update.condition = .ifAbsent
        case (.ifPresent, nil), (.ifAbsent, _), (.ifVersion, _), (.ifExpiry, _), (.ifAtMost, _):
            return request
        }
        isConditional = true
        return .update(update, concern: concern)
    }

    /// Whether the answer to the conditional first write shows that another client has changed the watched key.
    mutating func isConflict(_ answer: CacheAnswer) -> Bool {
        guard isConditional else { return false }
        isConditional = false
        guard case .updated(let result) = answer else { return false }
        return !result.isApplied && result.edit == nil
    }

    /// Ends the phase in which the transaction can be aborted, without making a write conditional.
    mutating func decide() { if isUndecided { phase = .executing } }
}
