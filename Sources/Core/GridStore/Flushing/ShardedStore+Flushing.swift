import GridIdentity
package import GridVersioning

/// Flushing by fences, which takes the same time however many entries there are.
extension ShardedStore {
    package var flushFences: FlushFences { shared.fences.fences }

    /// Changes whenever ``flushFences`` do; zero before the first flush.
    package var flushRevision: UInt64 { shared.fences.revision }

    /// Whether an entry of `key` with this version is behind a fence.
    package func isFlushed(_ version: Version, ofKey key: Span<UInt8>) -> Bool {
        shared.fences.covers(version.timestamp.packed, in: KeySpace(of: key))
    }

    /// Hides every entry up to the fence of its key space, and rejects such entries from now on; returns whether a fence has risen.
    ///
    /// Their memory comes back with the next sweep.
    ///
    /// - Complexity: O(shards).
    package func raise(_ raised: FlushFences) -> Bool {
        // Pauses the sweep, which could otherwise conclude at the same time that no flushed entry is left.
        sweeper.pausing {
            let rising = zip(KeySpace.all, zip(raised.stamps, shared.fences.fences.stamps)).filter {
                $1.0 > $1.1
            }
            guard !rising.isEmpty else { return false }
            for (space, (stamp, _)) in rising {
                shared.fences.raise(space, to: stamp, heldCount: heldUsage(of: space).entryCount)
            }
            let ofSpaceZero = rising.contains { $0.0 == .zero }
            for shard in shards {
                shard.withLock { $0.beginFlush(upTo: raised.latest, ofSpaceZero: ofSpaceZero) }
            }
            return true
        }
    }

    /// Waits for all writes that hold a shard's lock at the time of the call.
    package func waitForWriters() {
        for shard in shards { shard.withLock { _ in } }
    }
}
