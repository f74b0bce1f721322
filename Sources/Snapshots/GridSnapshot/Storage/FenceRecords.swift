private import GridStore
private import GridVersioning

/// The flushes and tag invalidations between two snapshots, so that a restore after a crash does not undo them.
///
/// A record is a manifest without entries, named `fences/ID-SERIES`. It includes the earlier records of its series.
struct FenceRecords: Sendable {
    let shelf: SnapshotShelf

    /// Returns the name of the object.
    func write(_ record: SnapshotManifest, inSeries series: UInt64) throws(SnapshotError) -> String {
        let name = SnapshotShelf.Folder.fences.name("\(record.id)-\(String(series, radix: 16))")
        try shelf.put(record.sealed(as: .fences), to: name)
        return name
    }

    /// The manifest with the fences that a cluster has recorded later; `skip` hears of damaged records.
    func adding(to manifest: SnapshotManifest, ofCluster cluster: String, skip: (SnapshotError) -> Void)
        throws(SnapshotError) -> SnapshotManifest
    {
        var (manifest, seen) = (manifest, Set<Substring>())
        for name in try shelf.list(.fences).map(\.name).sorted(by: >) {
            let series = name.drop { $0 != "-" }
            guard let id = SnapshotID(beginning: name), id > manifest.id, !seen.contains(series),
                series.dropFirst().allSatisfy(\.isHexDigit)
            else { continue }
            do {
                let record = try shelf.manifest(
                    id, named: SnapshotShelf.Folder.fences.name(name), as: .fences)
                seen.insert(series)
                guard record.clusterName == cluster else { continue }
                manifest.flushFences = FlushFences(
                    stamps: zip(manifest.flushFences.stamps, record.flushFences.stamps).map(max))
                manifest.tagFences += record.tagFences
            } catch {
                guard error.kind == .damaged else { throw error }
                skip(error)
            }
        }
        return manifest
    }
}
