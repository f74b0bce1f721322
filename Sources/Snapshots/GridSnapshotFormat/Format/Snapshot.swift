package import GridReplication
private import GridStore
private import GridVersioning

/// A manifest together with its ancestry.
package struct Snapshot: Sendable {
    /// If entries may have been lost, a snapshot replaces its ancestors only once it has this percentage of their entries.
    private static let replacingPercentage = 90

    package var manifest: SnapshotManifest

    package init(manifest: SnapshotManifest) {
        self.manifest = manifest
    }
    package var ancestry = SnapshotAncestry()
    /// Whether its ancestry or a later fence record is damaged, so that a restore leaves out some of its entries.
    package var isImpaired = false

    package var id: SnapshotID { manifest.id }

    /// All that a restore reads: its own parts, and then those that it has inherited.
    package var layers: [SnapshotAncestry.Layer] { [.init(parts: manifest.parts)] + ancestry.layers }

    /// An estimate of the number of keys: the count of the largest layer, because layers overlap.
    package var entryCount: Int { layers.map(\.entryCount).max() ?? 0 }

    /// How many members it takes to hold all of it.
    package var memberCount: Int { max(manifest.memberCount, ancestry.memberCount) }

    /// Inherits the parts of `base` as layers, which are valid for the keys that are not in `changed`.
    package mutating func inherit(from base: Snapshot, changed: KeyFilter) {
        ancestry.memberCount = base.memberCount
        ancestry.layers = base.layers.prefix(SnapshotAncestry.maximumLayerCount).map { layer in
            var layer = layer
            layer.changed.formUnion(changed)
            return layer
        }
    }

    /// Records `parent` and its ancestors as the ancestors of this snapshot.
    ///
    /// `mayLack` says that members have gone or run out of memory since `parent`. The ancestors are then held until a descendant
    /// has enough entries, or follows a flush.
    package mutating func descend(from parent: Snapshot, mayLack: Bool) {
        let isFlushed = manifest.flushFences.latest > parent.manifest.flushFences.latest
        let (count, least) = (entryCount, mayLack ? parent.entryCount * Self.replacingPercentage / 100 : 0)
        for var ancestor in [.init(id: parent.id)] + parent.ancestry.ancestors {
            let needed = max(ancestor.neededEntryCount, least)
            ancestor.neededEntryCount = isFlushed || count >= needed ? 0 : needed
            if let index = ancestry.ancestors.firstIndex(where: { $0.id == ancestor.id }) {
                ancestor.neededEntryCount = max(
                    ancestor.neededEntryCount, ancestry.ancestors.remove(at: index).neededEntryCount)
            }
            ancestry.ancestors.append(ancestor)
        }
    }
}
