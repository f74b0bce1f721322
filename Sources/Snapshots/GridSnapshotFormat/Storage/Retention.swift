private import GridDeterminism

/// Decides which snapshots to remove: those that a verified descendant has replaced, and those that the operator names.
///
/// Any other snapshot with entries is *held*, up to a limit. What belongs to another cluster is never touched.
package struct Retention: Sendable {
    /// A summary of one snapshot; if its manifest is damaged, it has no entry count and owns the parts that are named after it.
    private struct Item {
        let id: SnapshotID
        let isOwn: Bool
        var entryCount: Int?
        var parts: Set<String> = []
        var ancestry = SnapshotAncestry()

        /// The IDs of the snapshot and its ancestors.
        var line: Set<SnapshotID> { Set(ancestry.ancestors.map(\.id) + [id]) }
    }

    /// After this long a leftover is removed whichever cluster has written it.
    private static let abandonmentAge = Duration.seconds(86_400)

    private let shelf: SnapshotShelf
    private let cluster: String
    private var items: [Item] = []

    /// Reads every snapshot that is not `known`.
    package init(of cluster: String, on shelf: SnapshotShelf, known: [Snapshot] = []) throws(SnapshotError) {
        self.shelf = shelf
        self.cluster = cluster
        for id in try shelf.ids() {
            let found: Snapshot? =
                if let read = known.first(where: { $0.id == id }) { read } else { try shelf.snapshot(id) }
            guard let snapshot = found else {
                items.append(Item(id: id, isOwn: id.mayBelong(to: cluster)))
                continue
            }
            items.append(
                Item(
                    id: id, isOwn: snapshot.manifest.clusterName == cluster, entryCount: snapshot.entryCount,
                    parts: Set(snapshot.layers.flatMap(\.parts).map(\.fileName)),
                    ancestry: SnapshotAncestry(ancestors: snapshot.ancestry.ancestors)))
        }
    }

    /// The snapshots that `latest` has not replaced, newest first; all of them if the cluster has started cold.
    package func held(besides latest: SnapshotID?) -> [SnapshotID] {
        let ancestry = items.first { $0.id == latest }?.ancestry ?? SnapshotAncestry()
        return items.filter {
            $0.isOwn && $0.id != latest && $0.entryCount != 0 && !ancestry.replaces($0.id)
                && !PlantedDefect.displacedSnapshot.isPlanted
        }.map(\.id)
    }

    /// Removes what `saved` has replaced and the leftovers of earlier saves; `base` is still in use.
    package mutating func apply(
        after saved: SnapshotID, _ limits: SnapshotConfiguration, sparing base: SnapshotID?
    )
        throws(SnapshotError)
    {
        guard let latest = items.first(where: { $0.id == saved && $0.entryCount != nil }) else { return }
        let ancestors = items.filter { $0.isOwn && $0.entryCount != nil && latest.ancestry.replaces($0.id) }
        let kept = ancestors.prefix(limits.keptCount - 1).map(\.id)
        let spared = kept + worthHolding(besides: latest, limit: limits.maximumHeldCount) + [base ?? saved]
        for item in items where item.isOwn && item.id < saved && !spared.contains(item.id) {
            try remove(item.id)
        }
        try sweep(upTo: saved, sparing: base, fencesBefore: kept.last ?? saved)
    }

    /// Removes a snapshot, and the parts that no other one needs.
    package mutating func remove(_ id: SnapshotID) throws(SnapshotError) {
        guard let index = items.firstIndex(where: { $0.id == id }) else { return }
        // The manifest goes first, so that none refers to a part that is gone.
        for folder in [SnapshotShelf.Folder.manifests, .clean, .ancestry] {
            try shelf.store.remove(folder.name(id))
        }
        let item = items.remove(at: index)
        let parts =
            item.entryCount == nil
            ? try shelf.list(.parts).map(\.name).filter { SnapshotID(beginning: $0) == id }
            : item.parts.sorted()
        for part in parts where !isNeeded(part: part) {
            try shelf.store.remove(SnapshotShelf.Folder.parts.name(part))
        }
    }

    /// Removes what failed and killed saves up to `bound` have left, and records that are of no more use.
    package func sweep(
        upTo bound: SnapshotID, sparing base: SnapshotID?, fencesBefore oldest: SnapshotID? = nil
    )
        throws(SnapshotError)
    {
        for folder in SnapshotShelf.Folder.allCases {
            for name in try shelf.list(folder).map(\.name) {
                guard let id = SnapshotID(beginning: name), id <= bound,
                    id.mayBelong(to: cluster) || bound.time.elapsed(since: id.time) > Self.abandonmentAge
                else { continue }
                let isInUse =
                    switch folder {
                    case .manifests: name == id.description
                    case .clean, .ancestry: name == id.description && items.contains { $0.id == id }
                    case .parts: isNeeded(part: name)
                    case .shares: false
                    case .fences: oldest.map { id >= $0 || !id.mayBelong(to: cluster) } ?? true
                    case .changes: id == base
                    }
                if !isInUse { try shelf.store.remove(folder.name(name)) }
            }
        }
    }

    private func isNeeded(part name: String) -> Bool {
        let id = SnapshotID(beginning: name)
        return items.contains { $0.parts.contains(name) || $0.entryCount == nil && $0.id == id }
    }

    /// The held snapshots to keep: the newest, and then the largest; those that another held one has replaced rank last.
    ///
    /// Snapshots that share an ancestor with `latest` have a separate limit. Partitions and crashes produce many of them, and
    /// they must not displace an unrelated snapshot that no cluster has restored.
    private func worthHolding(besides latest: Item, limit: Int) -> [SnapshotID] {
        let ids = held(besides: latest.id).filter { $0 < latest.id }
        return [true, false].flatMap { areRelatives in
            let held = items.filter {
                ids.contains($0.id) && $0.line.isDisjoint(with: latest.line) != areRelatives
            }
            let newest = limit > 1 ? held.first { $0.entryCount != nil }?.id : nil
            func rank(_ item: Item) -> (Int, Int, Int, SnapshotID) {
                let isReplaced = held.contains { $0.ancestry.replaces(item.id) }
                return (item.id == newest ? 1 : 0, isReplaced ? 0 : 1, item.entryCount ?? -1, item.id)
            }
            return held.sorted { rank($0) > rank($1) }.prefix(limit).map(\.id)
        }
    }
}
