import GridDeterminism
import GridIdentity
import GridReplication
import GridStore
import GridVersioning

/// Brings an entry of this node up to date with the difference that another owner has sent.
struct DeltaMerger {
    let replica: Replica

    /// Returns whether this node now holds that version or a later one; if not, it needs the whole value.
    func merge(_ delta: ValueDelta, forKey key: Span<UInt8>, at wall: WallTime) -> Bool {
        let metadata = delta.metadata
        let (version, fingerprint) = (metadata.version, replica.fingerprint(of: key))
        guard !metadata.isTombstone, replica.observe(version.timestamp, at: wall) else { return false }
        var isSuperseded = false
        // The error is ignored: the store will refuse the whole value too, and that refusal is counted.
        let outcome = try? replica.store.update(
            forKey: key, fingerprint, at: wall, newValue: Span(), readsValue: false, compresses: false
        ) { held, value in
            guard let held else { return .none }
            isSuperseded = held.version >= version
            guard value != nil, !isSuperseded, delta.leads(from: held.version) else {
                return .none
            }
            return delta.pieces.isEmpty
                ? .changeExpiry(version: version, expiry: metadata.expiry)
                : .splice(delta.pieces, version: version, expiry: metadata.expiry)
        }
        guard isSuperseded || outcome == .applied else { return false }
        replica.counters.count(isSuperseded ? .superseded : .applied)
        guard !isSuperseded else { return true }
        replica.copyHolders.noteChange(ofKey: key, to: version)
        replica.noteChange(ofKey: key, in: fingerprint.slot, to: version)
        return true
    }
}
