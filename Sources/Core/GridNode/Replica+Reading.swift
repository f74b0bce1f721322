import GridCollections
package import GridDeterminism
package import GridIdentity
package import GridReplication
package import GridStore

/// Reads of this node's own memory, on the thread of whoever asks.
extension Replica {
    /// What a read of this node's own memory found.
    package enum LocalVisit: Sendable {
        case visited
        /// This node owns the key and would know of an entry.
        case missing
        /// Other nodes have to be asked.
        case elsewhere

        /// Whether nobody else has to be asked.
        package var isAnswer: Bool { self != .elsewhere }
    }

    /// Calls `body` with the value of a live entry that this node owns; `hasPassed` says whether an expiry has been reached.
    ///
    /// The value is borrowed until `body` returns, which must be brief and must not call back.
    package func visitLocalValue(
        forKey key: Span<UInt8>, _ fingerprint: KeyFingerprint, hasPassed: (WallTime) -> Bool,
        _ body: (Span<UInt8>) -> Void
    ) -> LocalVisit {
        visit(key, in: fingerprint.slot, hasPassed) {
            store.visitValue(forKey: key, fingerprint, hasPassed: hasPassed, body)
        }
    }

    /// The same, with what else is known of the entry.
    package func visitLocalEntry(
        forKey key: Span<UInt8>, at wall: WallTime, _ body: (Span<UInt8>, EntryMetadata) -> Void
    ) -> LocalVisit {
        let fingerprint = store.fingerprint(of: key)
        return visit(key, in: fingerprint.slot, { $0 <= wall }) {
            store.visitEntry(forKey: key, fingerprint, at: wall, body)
        }
    }

    /// A copy of the entry of `key`, or that there is none; `nil` when other nodes have to be asked.
    package func localAnswer(forKey key: Span<UInt8>, at wall: WallTime) -> CacheAnswer? {
        var answer = CacheAnswer.missing
        let visit = visitLocalEntry(forKey: key, at: wall) { value, metadata in
            answer = .found(
                FoundEntry(value: [UInt8](copying: value), version: metadata.version, expiry: metadata.expiry)
            )
        }
        return visit.isAnswer ? answer : nil
    }

    @inline(__always)
    private func visit(
        _ key: Span<UInt8>, in slot: KeySlot, _ hasPassed: (WallTime) -> Bool, isFound: () -> Bool
    ) -> LocalVisit {
        guard owns(slot) else { return .elsewhere }
        // Looked up before the store: what a hand-over brings in between must not be reported as missing.
        let isSettled = isSettled(slot)
        if isFound() { return .visited }
        // An invalid key is no miss; whoever is asked next says what is wrong with it.
        guard Self.isValid(keyByteCount: key.count) else { return .elsewhere }
        if isSettled { return .missing }
        // A deletion or an expiry that is known here is an answer; a value that came just now is not a miss.
        guard let held = store.metadata(forKey: key, in: slot) else { return .elsewhere }
        return held.isTombstone || held.expiry.map(hasPassed) ?? false ? .missing : .elsewhere
    }

    /// What this node answers a peer, or itself, about a key.
    ///
    /// With the time `readAt` it counts as a read at that time, so that eviction and statistics know of it.
    package func answer(
        forKey key: Span<UInt8>, in slot: KeySlot, readAt wall: WallTime? = nil
    ) -> ReplicaAnswer {
        // Looked up before the store, for the same reason as above.
        let isSettled = isSettled(slot)
        let form = store.withStoredEntry(forKey: key, in: slot, readAt: wall) { metadata, stored in
            StoredForm(metadata: metadata, copying: stored)
        }
        if let form { return .held(form) }
        return .nothing(isSettled: isSettled)
    }
}
