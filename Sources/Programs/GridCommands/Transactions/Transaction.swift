import GridReplication

/// The watched keys and queued commands of a client's `MULTI` transaction.
///
/// `EXEC` first executes the atomic part of its ``QueuedCommands``. The transaction then ``isExecuting`` until the deferred ones have run.
struct Transaction: Sendable {
    /// What is left to do once the atomic part has been committed.
    enum Remainder: Sendable {
        case command(RESPRequest)
        /// Replies of the atomic part, which follow that of a deferred command.
        case replies(RESPWriter)
    }

    private enum Phase {
        case watching
        case queueing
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
    private var remainder: ArraySlice<Remainder> = []
    /// The deferred command that is being carried out, or was just now.
    private(set) var current: RESPRequest?

    init() {}

    init(finishing remainder: [Remainder]) {
        (self.remainder, phase) = (remainder[...], remainder.isEmpty ? .watching : .executing)
    }

    var isQueueing: Bool { if case .queueing = phase { true } else { false } }
    var isExecuting: Bool { if case .executing = phase { true } else { false } }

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

    /// What has to be done next; `nil` at the end.
    mutating func next() -> Remainder? {
        let next = remainder.popFirst()
        current = if case .command(let request) = next { request } else { nil }
        return next
    }
}
