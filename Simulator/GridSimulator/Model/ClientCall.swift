import GridIdentity
import GridReplication

/// A request of a client to a node, of any kind that the model judges.
enum ClientCall {
    /// `keys`: the numbers of the key of a request, or of the key of each step of a transaction.
    case request(CacheRequest, keys: [Int])
    /// A listing of all keys, from its first page to its last.
    case listing
    /// `nil` flushes all key spaces.
    case flush(KeySpace?)

    /// What a client is told.
    enum Reply {
        case answer(CacheAnswer)
        case listed([[UInt8]])
        case flushed
        /// The process ended first.
        case lost

        var failure: OperationFailure? {
            if case .answer(.failed(let failure)) = self { failure } else { nil }
        }

        /// Whether the call can have no further effect.
        var isDefinite: Bool { if case .lost = self { false } else { failure == nil } }
    }

    /// What became of one key.
    enum Effect {
        case judged(KeyEvent.Action)
        /// The call changed nothing and told nothing.
        case nothing
        /// The call may change the key at any place in its sequence, or never.
        case unordered
    }

    var isChange: Bool {
        switch self {
        case .request(let request, _): request.isUpdate
        case .listing: false
        case .flush: true
        }
    }

    var isPlainRead: Bool { if case .request(.read, _) = self { true } else { false } }

    /// Whether the call is outside the ordering promise, whatever comes of it.
    var isUnordered: Bool {
        switch self {
        case .request(.update(_, .local), _), .request(.transaction(_, .local), _): true
        case .request, .listing, .flush: false
        }
    }

    /// What `reply` says of the key at `position` among those of the call.
    ///
    /// `isListed`: whether a listing names the key. `freshness`: what a plain read must see.
    func effect(
        of reply: Reply, at position: Int, isListed: Bool, freshness: KeyEvent.Freshness
    ) -> Effect {
        guard !isUnordered else { return .unordered }
        switch (self, reply) {
        case (.listing, .listed): return .judged(.listing(isListed: isListed))
        case (.flush, .flushed): return .judged(.flush)
        case (.request(.read, _), .answer(let answer)): return Self.effect(ofRead: answer, freshness)
        case (.request(.boundedRead, _), .answer(let answer)): return Self.effect(ofRead: answer, .lagging)
        case (.request(.orderedRead, _), .answer(let answer)): return Self.effect(ofRead: answer, .decided)
        case (.request(.update(let update, _), _), .answer(.updated(let result))):
            return .judged(.change(update, result))
        case (.request(.transaction(let transaction, _), _), .answer(.decided(let answers))):
            return Self.effect(ofStep: position, of: transaction, answers)
        case (_, .answer(.failed(.notReady))), (_, .answer(.failed(.shuttingDown))): return .nothing
        case (.request, _), (.listing, _), (.flush, _): return isChange ? .unordered : .nothing
        }
    }

    private static func effect(ofRead answer: CacheAnswer, _ freshness: KeyEvent.Freshness) -> Effect {
        switch answer {
        case .found(let entry): .judged(.read(entry, freshness))
        case .missing: .judged(.read(nil, freshness))
        case .updated, .decided, .failed: .nothing
        }
    }

    /// A requirement becomes the condition of the step with its key.
    ///
    /// - Precondition: There is at most one requirement, and its key is that of an unconditional update.
    private static func effect(
        ofStep position: Int, of transaction: SlotTransaction, _ answers: [CacheAnswer]?
    ) -> Effect {
        precondition(transaction.requirements.count <= 1, "a declined transaction does not say what failed")
        guard case .update(var update) = transaction.steps[position] else {
            return answers.map { effect(ofRead: $0[position], .decided) } ?? .nothing
        }
        let requirement = transaction.requirements.first { $0.key == update.key }
        if let requirement { update.condition = requirement.version.map { .ifVersion($0) } ?? .ifAbsent }
        guard let answers else {
            return requirement == nil ? .nothing : .judged(.change(update, UpdateResult()))
        }
        guard case .updated(let result) = answers[position] else { return .unordered }
        return .judged(.change(update, result))
    }
}
