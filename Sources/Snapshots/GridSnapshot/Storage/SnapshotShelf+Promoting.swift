package import GridDeterminism
private import GridIdentity

extension SnapshotShelf {
    /// Makes a snapshot the one that its cluster restores next, by saving it again as a clean one; returns the new ID.
    ///
    /// It is refused while the cluster runs, whose next save would be the later one.
    package func promote(_ manifest: SnapshotManifest, at wall: WallTime) throws(SnapshotError) -> SnapshotID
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
        let original = try snapshot(of: manifest)
        let present = Set(try list(.parts))
        var copy = original
        copy.manifest.id = SnapshotID(after: try ids().first, at: wall, ofCluster: cluster, writer: 0)
        copy.manifest.isFinal = true
        copy.manifest.groups.removeAll { group in !group.parts.allSatisfy { present.contains($0.listing) } }
        copy.ancestry.ancestors = []
        copy.descend(from: original, mayLack: false)
        try publish(copy)
        return copy.id
    }
}
