package import GridReplication
private import GridStore
private import GridVersioning

/// A manifest together with its ancestry.
package struct Snapshot: Sendable {
    /// After a possible loss, a snapshot replaces its ancestors once it has this share of their entries.
    private static let replacingPercentage = 90

    package var manifest: SnapshotManifest

    package init(manifest: SnapshotManifest) {
        self.manifest = manifest
    }
    package var ancestry = SnapshotAncestry()
    /// Whether its ancestry or a later record of fences is damaged, so that entries of it are left out.
    package var isImpaired = false

    package var id: SnapshotID { manifest.id }

    /// All that a restore reads: its own parts, and then those that it has inherited.
    package var layers: [SnapshotAncestry.Layer] { [.init(parts: manifest.parts)] + ancestry.layers }

    /// About how many keys it has; layers overlap.
    package var entryCount: Int { layers.map(\.entryCount).max() ?? 0 }

    /// How many members it takes to hold all of it.
    package var memberCount: Int { max(manifest.memberCount, ancestry.memberCount) }

    /// Takes the entries of `base` for the keys that have not changed since.
    package mutating func inherit(from base: Snapshot, changed: KeyFilter) {
        ancestry.memberCount = base.memberCount
        ancestry.layers = base.layers.prefix(SnapshotAncestry.maximumLayerCount).map { layer in
            var layer = layer
            layer.changed.formUnion(changed)
            return layer
        }
    }

    /// Records that the saved state comes from `parent`; it `mayLack` entries if members have gone or run out of room since.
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
