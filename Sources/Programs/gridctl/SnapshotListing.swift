import GridDeterminism
import GridDocument
import GridRuntime
import GridSnapshotFormat

/// The snapshots of all clusters in a folder or a bucket, with those that a restore would choose and those that retention holds.
struct SnapshotListing {
    private let shelf: SnapshotShelf
    private let clean: [SnapshotID]
    private var rows: [(id: SnapshotID, content: Result<Snapshot, SnapshotError>)] = []
    /// For each cluster, the snapshot that its next start would restore.
    private var chosen: [SnapshotID] = []
    private var held: [SnapshotID] = []

    /// The names of the clusters that have a sound snapshot.
    private(set) var clusters: [String] = []

    init(_ shelf: SnapshotShelf) throws(SnapshotError) {
        self.shelf = shelf
        clean = try shelf.cleanIDs()
        for id in try shelf.ids() {
            let content = Result { () throws(SnapshotError) in try shelf.snapshot(of: shelf.manifest(id)) }
            rows.append((id, content))
            switch content {
            case .failure(let error): if error.kind == .unavailable { throw error }
            case .success(let snapshot):
                guard !clusters.contains(snapshot.manifest.clusterName) else { continue }
                clusters.append(snapshot.manifest.clusterName)
                chosen.append(id)
            }
        }
        let known = rows.compactMap { try? $0.content.get() }
        // If there is a snapshot in a newer format, this release removes no snapshots and so marks none as held.
        for (cluster, id) in zip(clusters, chosen) {
            held += (try? Retention(of: cluster, on: shelf, known: known).held(besides: id)) ?? []
        }
    }

    var document: DocumentValue {
        .list(
            rows.map { id, content in
                switch content {
                case .success(let snapshot): .map(fields(of: snapshot))
                case .failure(let error):
                    .map([
                        .init("id", .text("\(id)")), .init("state", .text(Self.state(for: error))),
                        .init("problem", .text(error.description)),
                    ])
                }
            })
    }

    var text: String {
        guard !rows.isEmpty else { return "there is no snapshot in \(shelf.store)" }
        var table = TextTable("ID", "Time", "State", "Members", "Entries", "Bytes", "Cluster", "Note")
        for (id, content) in rows {
            switch content {
            case .success(let snapshot):
                let manifest = snapshot.manifest
                let notes = [
                    chosen.contains(id) ? "latest" : nil, held.contains(id) ? "held" : nil,
                    snapshot.ancestry.layers.isEmpty
                        ? nil : "inherits up to \(Self.inheritedCount(snapshot)) entries",
                ]
                table.append(
                    "\(id)", id.time.timestamp, state(of: manifest), "\(manifest.memberCount)",
                    "\(manifest.entryCount)", "\(manifest.byteCount)", manifest.clusterName,
                    notes.compactMap { $0 }.joined(separator: ", "))
            case .failure(let error):
                table.append("\(id)", id.time.timestamp, Self.state(for: error), "-", "-", "-", "-", "")
            }
        }
        return table.text()
    }

    func fields(of snapshot: Snapshot) -> [DocumentValue.Field] {
        let (id, manifest) = (snapshot.id, snapshot.manifest)
        return [
            .init("id", .text("\(id)")), .init("time", .text(id.time.timestamp)),
            .init("state", .text(state(of: manifest))), .init("members", .number(manifest.memberCount)),
            .init("entries", .number(manifest.entryCount)), .init("bytes", .number(manifest.byteCount)),
            .init("cluster", .text(manifest.clusterName)), .init("is_latest", .boolean(chosen.contains(id))),
            .init("is_held", .boolean(held.contains(id))),
            .init("inherited_entries", .number(Self.inheritedCount(snapshot))),
        ]
    }

    private func state(of manifest: SnapshotManifest) -> String {
        !manifest.isFinal ? "online" : clean.contains(manifest.id) ? "clean" : "outdated"
    }

    private static func state(for error: SnapshotError) -> String {
        error.kind == .newerFormat ? "newer-format" : "damaged"
    }

    private static func inheritedCount(_ snapshot: Snapshot) -> Int {
        snapshot.ancestry.layers.reduce(0) { $0 + $1.entryCount }
    }
}
