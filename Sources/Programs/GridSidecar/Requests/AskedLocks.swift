import GridReplication

/// The key locks that a client's command has asked for, so that they end with its connection and need not time out.
struct AskedLocks {
    /// The parts of the latest attempt, which names all keys of its holder.
    private var parts: [SlotTransaction] = []

    /// Takes note of the requests that a command sends together.
    mutating func note(_ requests: [CacheRequest]) {
        guard let locking = requests.first?.lockingPart?.locking else { return }
        switch locking.act {
        case .attempt, .take: parts = requests.compactMap(\.lockingPart)
        // A transaction ends at all its primaries in one round, and no release may overtake a commit.
        case .commit, .release: parts = []
        case .wait, .use, .check: break
        }
    }

    /// The requests that end the locks; repeating them does no harm.
    var releases: [CacheRequest] {
        parts.map { part in
            let release = SlotTransaction(
                steps: part.steps.map { .read(key: $0.key) },
                locking: part.locking.map { .init(.release, holder: $0.holder) }, isJoint: part.isJoint)
            return .transaction(release, concern: .one)
        }
    }
}

extension CacheRequest {
    fileprivate var lockingPart: SlotTransaction? {
        if case .transaction(let part, _) = self, part.locking != nil { part } else { nil }
    }
}
