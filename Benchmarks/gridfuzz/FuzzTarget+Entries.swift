import GridDeterminism
import GridIdentity
import GridReplication
import GridStore
import GridVersioning
import GridWire

/// Merges a batch of entries, and reads each as a client would.
func merge(_ batch: Span<UInt8>, into store: ShardedStore) {
    var reader = WireReader(batch)
    let now = Founder.now.wall
    // Most batches are malformed; what was read before that counts.
    _ = try? reader.readBatch { key, metadata, stored in
        let slot = KeySlot(of: key)
        guard let outcome = try? store.merge(stored, forKey: key, in: slot, metadata: metadata, at: now),
            outcome == .applied, !metadata.isCollection,
            let value = store.value(forKey: key, store.fingerprint(of: key), at: now)
        else { return }
        let byteCount = if case .lz4(let count) = metadata.encoding { count } else { stored.count }
        precondition(value.count == byteCount, "\(value.count) bytes instead of \(byteCount)")
    }
}
