package import GridDeterminism
package import GridReplication

/// The key locks that a client's command has asked for, and until when they are certain to be held.
package struct AskedLocks: Sendable {
    private let writeTimeout: Duration
    /// The parts of the latest attempt, which names all keys of its holder.
    private var parts: [SlotTransaction] = []
    private var trustedUntil = Instant.zero

    package init(writeTimeout: Duration) { self.writeTimeout = writeTimeout }

    /// `nil` if no lock is held.
    package var holder: UInt64? { parts.first?.locking?.holder }

    /// Whether the requests are a commit that must not go out, because a lock may end before it arrives.
    ///
    /// A single primary finds that out by itself, and so do those of a transaction that only reads.
    package func areTooOld(for requests: [CacheRequest], at now: Instant) -> Bool {
        now >= trustedUntil && requests.count > 1 && requests[0].locking?.releasesKeys == true
            && requests.contains(where: \.isUpdate)
    }

    /// Takes note of the requests that a command sends together.
    package mutating func note(_ requests: [CacheRequest], at now: Instant) {
        guard let locking = requests.first?.locking else { return }
        switch locking.act {
        case .attempt, .take:
            parts = requests.compactMap(\.lockingPart)
            trustedUntil = now + locking.span.trustedTime(writeTimeout: writeTimeout)
        // A transaction ends at all its primaries in one round, and no release may overtake a commit.
        case .commit, .release: parts = []
        case .wait, .use, .check: break
        }
    }

    /// The requests that end the locks; repeating them does no harm.
    package var releases: [CacheRequest] {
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
