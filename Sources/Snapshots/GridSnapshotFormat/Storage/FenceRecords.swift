private import GridStore
private import GridVersioning

/// The flushes and tag invalidations between two snapshots, so that a restore after a crash does not undo them.
///
/// A record is a manifest without groups, named `fences/ID-SERIES`. A series is the records of one writer for one parent
/// snapshot, and each record includes the earlier ones of its series.
package struct FenceRecords: Sendable {
    package let shelf: SnapshotShelf

    package init(shelf: SnapshotShelf) {
        self.shelf = shelf
    }

    /// Returns the name of the object.
    package func write(_ record: SnapshotManifest, inSeries series: UInt64) throws(SnapshotError) -> String {
        let name = SnapshotShelf.Folder.fences.name("\(record.id)-\(String(series, radix: 16))")
        try shelf.put(record.sealed(as: .fences), to: name)
        return name
    }

    /// Adds the fences that a cluster has recorded after a snapshot.
    ///
    /// A damaged record is reported to `skip`. It may have held any fence, so it counts as a flush of everything.
    package func add(to snapshot: inout Snapshot, ofCluster cluster: String, skip: (SnapshotError) -> Void)
        throws(SnapshotError)
    {
        var seen = Set<Substring>()
        for name in try shelf.list(.fences).map(\.name).sorted(by: >) {
            let (series, object) = (name.drop { $0 != "-" }, SnapshotShelf.Folder.fences.name(name))
            guard let id = SnapshotID(beginning: name), id > snapshot.id, id.mayBelong(to: cluster),
                series.dropFirst().allSatisfy(\.isHexDigit), !seen.contains(series),
                let bytes = try shelf.store.read(object, in: nil)
            else { continue }
            seen.insert(series)
            var record = SnapshotManifest(id: id, clusterName: cluster)
            do {
                record = try SnapshotManifest(bytes, named: object, as: .fences)
            } catch {
                guard error.kind == .damaged else { throw error }
                skip(SnapshotError(.damaged, "\(error); it may record a flush, so no entry before it counts"))
                record.flushFences = FlushFences(flushing: nil, upTo: HybridTimestamp(packed: id.rawValue))
                snapshot.isImpaired = true
            }
            guard record.clusterName == cluster else { continue }
            snapshot.manifest.flushFences = FlushFences(
                stamps: zip(snapshot.manifest.flushFences.stamps, record.flushFences.stamps).map(max))
            snapshot.manifest.tagFences += record.tagFences
        }
    }
}
