package import GridSnapshot
internal import GridSnapshotFormat

/// The snapshots of a member; see <doc:Snapshots>.
public struct CacheSnapshots: Sendable {
    /// A complete snapshot of the cluster.
    public struct Saved: Hashable, Sendable {
        /// The ID of the snapshot, for `gridctl snapshot` and ``SnapshotOptions/sourceID``.
        public let id: String
        /// How many entries it has.
        public let entryCount: Int
        /// The size of its parts, including those that an earlier snapshot has written.
        public let byteCount: Int
    }

    package let service: SnapshotService?

    /// The snapshot that this member has restored from; `nil` when it has started cold, or joined a running cluster.
    public var restoredID: String? { service?.statistics.restoredID?.description }

    /// How many entries this member has restored so far.
    public var restoredEntryCount: Int { service?.statistics.restoredEntryCount ?? 0 }

    /// The latest snapshot that is known to be complete.
    public var latestID: String? { service?.statistics.latestID?.description }

    /// How many snapshots are held because no later one has their entries, as of the latest save.
    public var heldCount: Int { service?.statistics.heldCount ?? 0 }

    /// Why the latest save or use of the folder or bucket has failed; `nil` when all is well.
    public var problem: String? { service?.statistics.problem }

    /// Saves a snapshot of the whole cluster, which goes on serving, and returns when it is complete.
    ///
    /// Callers that wait at the same time, at whichever members, share one snapshot.
    ///
    /// - Throws: ``GridCacheError/snapshotFailed(_:)``.
    @discardableResult
    public func save() async throws(GridCacheError) -> Saved {
        guard let service else { throw .snapshotFailed("this member has no snapshot URL") }
        do {
            let summary = try await service.save()
            return Saved(
                id: summary.id.description, entryCount: summary.entryCount, byteCount: summary.byteCount)
        } catch {
            throw .snapshotFailed(error.description)
        }
    }
}

extension GridCache {
    /// The member's snapshots: their status, and saving one on demand.
    public var snapshots: CacheSnapshots { CacheSnapshots(service: host.snapshots) }
}
