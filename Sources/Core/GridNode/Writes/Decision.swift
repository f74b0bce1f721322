import GridReplication

/// What an owner is to decide against the entries that it holds.
enum Decision: Hashable, Sendable {
    case update(EntryUpdate)
    case transaction(SlotTransaction)

    /// A key that tells the slot.
    var key: [UInt8] {
        switch self {
        case .update(let update): update.key
        case .transaction(let transaction): transaction.steps[0].key
        }
    }

    /// The kind of message that asks an owner for it.
    var messageKind: UInt8 {
        switch self {
        case .update: DataKind.update
        case .transaction: DataKind.transaction
        }
    }

    /// All keys that it looks at; some may be there twice.
    var keys: [[UInt8]] {
        switch self {
        case .update(let update): [update.key]
        case .transaction(let transaction): transaction.keys
        }
    }

    /// Whether that is an answer to this.
    ///
    /// Whatever a peer says, nobody is told something of another kind.
    func isAnswered(by answer: CacheAnswer) -> Bool {
        switch (self, answer) {
        case (_, .failed), (.update, .updated), (.transaction, .decided(nil)): true
        case (.transaction(let transaction), .decided(let answers?)):
            answers.count == transaction.steps.count
                && zip(transaction.steps, answers).allSatisfy { step, answer in
                    switch (step, answer) {
                    case (_, .failed), (.read, .found), (.read, .missing), (.update, .updated): true
                    case (.read, _), (.update, _): false
                    }
                }
        case (.update, .found), (.update, .missing), (.update, .decided), (.transaction, .found),
            (.transaction, .missing), (.transaction, .updated):
            false
        }
    }
}
