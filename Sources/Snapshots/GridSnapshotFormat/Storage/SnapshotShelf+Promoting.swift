package import GridDeterminism
private import GridIdentity

extension SnapshotShelf {
    /// Verifies a snapshot and saves it again as a clean one, which its cluster restores next.
    ///
    /// The call throws while the cluster runs, because the cluster's next save would supersede the copy. It also throws for a
    /// damaged snapshot, unless `skipsDamaged` is set; the copy then lacks the damaged objects, and the original stays held.
    ///
    /// - Returns: the new ID, and what is wrong with each object that is left out.
    package func promote(_ manifest: SnapshotManifest, skipsDamaged: Bool = false, at wall: WallTime)
        throws(SnapshotError) -> (id: SnapshotID, skipped: [SnapshotError])
    {
        let cluster = manifest.clusterName
        let members = try MemberDirectory(store: store, cluster: cluster).members(besides: [], at: wall)
        guard members.isEmpty else {
            let names = members.map(\.node.name).joined(separator: ", ")
            throw SnapshotError(
                .refused,
                "cluster \(cluster) is running (\(names)); stop all its nodes first, or wait 45 s if they have crashed"
            )
        }
        var (skipped, damaged) = ([SnapshotError](), Set<String>())
        let original = try snapshot(of: manifest) { skipped.append($0) }
        for part in original.layers.flatMap(\.parts) {
            guard let problem = try visit(part, { _, _, _ in }) else { continue }
            skipped.append(SnapshotError(.damaged, "\(problem) (\(part.entryCount) entries)"))
            damaged.insert(part.name)
        }
        if let first = skipped.first, !skipsDamaged {
            let others = skipped.count > 1 ? ", and \(skipped.count - 1) more" : ""
            throw SnapshotError(
                .damaged,
                "snapshot \(manifest.id) in \(store) is not restored: \(first)\(others); 'gridctl snapshot verify' lists the damage. Put the objects back, choose another snapshot, or pass --skip-damaged to restore the rest"
            )
        }
        var copy = original
        copy.manifest.id = SnapshotID(after: try ids().first, at: wall, ofCluster: cluster, writer: 0)
        copy.manifest.isFinal = true
        for index in copy.manifest.groups.indices {
            copy.manifest.groups[index].parts.removeAll { damaged.contains($0.name) }
        }
        for index in copy.ancestry.layers.indices {
            copy.ancestry.layers[index].parts.removeAll { damaged.contains($0.name) }
        }
        copy.ancestry.ancestors = []
        if skipped.isEmpty { copy.descend(from: original, mayLack: false) }
        try publish(copy)
        return (copy.id, skipped)
    }
}
