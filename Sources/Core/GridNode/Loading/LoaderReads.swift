package import GridDeterminism
import GridIdentity
package import GridReplication
import GridStore

/// Gives loaders the stale values and cached absences in this node's own memory, so that they need not ask the primary.
package struct LoaderReads {
    private let replica: Replica

    package init(of replica: Replica) { self.replica = replica }

    /// The entry with a label that this node may serve from its store or near cache, even after its expiry.
    ///
    /// It does not count as a read.
    package func entry(forKey key: Span<UInt8>, at now: Moment) -> FoundEntry? {
        let slot = KeySlot(of: key)
        guard replica.readable.contains(slot), replica.isSynced(slot) else {
            guard replica.acceptsRequests else { return nil }
            let copy = replica.nearCache.copy(ofKey: key, mayBeExpired: true, at: now.instant) {
                $0 <= now.wall
            }
            return copy?.entry.label == nil ? nil : copy?.entry
        }
        return replica.answer(forKey: key, in: slot).form.flatMap { entry(from: $0, ofKey: key) }
    }

    /// What the near cache keeps of a read: its answer or, if that is a miss, what the owner holds for loaders.
    func nearCopy(
        of form: StoredForm, answering answer: CacheAnswer, forKey key: Span<UInt8>, at wall: WallTime
    ) -> CacheAnswer {
        guard case .missing = answer, let entry = entry(from: form, ofKey: key),
            entry.standing(at: wall) != .nothing
        else { return answer }
        return .found(entry)
    }

    private func entry(from form: StoredForm, ofKey key: Span<UInt8>) -> FoundEntry? {
        guard let label = form.label, !replica.isFenced(form, ofKey: key),
            let value = form.value(maximumByteCount: replica.store.configuration.maximumValueByteCount)
        else { return nil }
        return FoundEntry(
            value: value, version: form.metadata.version, expiry: form.metadata.expiry, label: label.bytes)
    }
}
