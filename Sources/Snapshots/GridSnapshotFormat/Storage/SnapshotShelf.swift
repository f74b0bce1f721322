private import GridDeterminism
package import GridIdentity
private import GridWire

/// The snapshots in one ``ObjectStore``, which several clusters may share.
package struct SnapshotShelf: Sendable {
    /// The folders of a location; the name of each object in them begins with the ID of a snapshot.
    enum Folder: String, CaseIterable {
        /// `manifests/ID`: the ``SnapshotManifest`` of a complete snapshot.
        case manifests = "manifests/"
        /// `clean/ID`: a marker without an envelope, which exists and is empty while no cluster has served since the snapshot.
        case clean = "clean/"
        case ancestry = "ancestry/"
        /// `parts/ID-MEMBER-RANGE-N`: entries, to which later snapshots may refer; `MEMBER` is the writer's position in member
        /// order.
        case parts = "parts/"
        /// `shares/ID-MEMBER`: the manifest of one member's slots, which is removed when the snapshot is complete.
        case shares = "shares/"
        /// See ``FenceRecords``.
        case fences = "fences/"
        /// See ``ChangeRecords``.
        case changes = "changes/"

        func name(_ object: some CustomStringConvertible) -> String { rawValue + object.description }
    }

    /// How many times `put` writes an object before it gives up on reading the same bytes back.
    private static let attemptCount = 3

    package let store: any ObjectStore

    package init(_ store: any ObjectStore) { self.store = store }

    // MARK: Reading

    /// The complete snapshots of all clusters, the latest first.
    package func ids() throws(SnapshotError) -> [SnapshotID] { ids(of: try list(.manifests)) }

    /// The snapshots since which no cluster has served.
    package func cleanIDs() throws(SnapshotError) -> [SnapshotID] {
        ids(of: try list(.clean).filter { $0.byteCount == 0 })
    }

    package func manifest(_ id: SnapshotID) throws(SnapshotError) -> SnapshotManifest {
        guard let manifest = try manifest(id, named: Folder.manifests.name(id), as: .manifest) else {
            throw SnapshotError(.damaged, "there is no snapshot \(id) in \(store)")
        }
        return manifest
    }

    /// The latest snapshot with an intact manifest whose cluster `isWanted`; later, damaged ones are reported to `skip`.
    package func latest(
        ofCluster isWanted: (String) -> Bool, skip: (SnapshotID, SnapshotError) -> Void = { _, _ in }
    ) throws(SnapshotError) -> SnapshotManifest? {
        for id in try ids() {
            do {
                let manifest = try manifest(id)
                if isWanted(manifest.clusterName) { return manifest }
            } catch {
                guard error.kind == .damaged else { throw error }
                skip(id, error)
            }
        }
        return nil
    }

    /// Reads the ancestry of `manifest`; a damaged ancestry is reported to `skip`, and counts as empty.
    ///
    /// A snapshot of release 0.2.0 has none, and descends from all earlier ones.
    package func snapshot(of manifest: SnapshotManifest, skip: (SnapshotError) -> Void = { _ in })
        throws(SnapshotError) -> Snapshot
    {
        var (snapshot, name) = (Snapshot(manifest: manifest), Folder.ancestry.name(manifest.id))
        guard manifest.hasAncestry else {
            snapshot.ancestry.ancestors = try ids().filter { $0 < manifest.id }.map { .init(id: $0) }
            return snapshot
        }
        do throws(SnapshotError) {
            guard let bytes = try store.read(name, in: nil) else { throw .missing(name) }
            snapshot.ancestry = try SnapshotAncestry(bytes, named: name, of: manifest.id)
        } catch {
            guard error.kind == .damaged else { throw error }
            skip(error)
            snapshot.isImpaired = true
        }
        return snapshot
    }

    /// Reads a manifest and its ancestry; `nil` when the manifest is missing or damaged.
    package func snapshot(_ id: SnapshotID) throws(SnapshotError) -> Snapshot? {
        do {
            return try snapshot(of: manifest(id))
        } catch {
            guard error.kind == .damaged else { throw error }
            return nil
        }
    }

    /// What a restore loads: the snapshot with the flushes and invalidations that have come after it.
    package func restorable(_ manifest: SnapshotManifest, skip: (SnapshotError) -> Void) throws(SnapshotError)
        -> Snapshot
    {
        var snapshot = try snapshot(of: manifest, skip: skip)
        try FenceRecords(shelf: self).add(to: &snapshot, ofCluster: manifest.clusterName, skip: skip)
        return snapshot
    }

    /// Gives `body` every entry of the intact blocks of a part; returns the first problem with the rest.
    package func visit(_ part: SnapshotPart, _ body: EntryBlock.Visitor) throws(SnapshotError)
        -> SnapshotError?
    {
        guard let bytes = try store.read(part.name, in: nil) else { return .missing(part.name) }
        let problem = part.stretches(with: .all).compactMap {
            $0.visit(Array(bytes[$0.range.clamped(to: bytes.indices)]), body)
        }.first
        guard problem == nil, bytes.count != part.byteCount || !bytes.starts(with: Envelope.part.header)
        else { return problem }
        return .damaged(part.name, "its header or its length is wrong")
    }

    func list(_ folder: Folder) throws(SnapshotError) -> [ListedObject] { try store.list(folder.rawValue) }

    // MARK: Writing

    /// Writes an object, and reads it back.
    package func put(_ bytes: [UInt8], to name: String) throws(SnapshotError) {
        for _ in 0..<Self.attemptCount {
            try store.write(bytes, to: name)
            let found = try store.read(name, in: nil) ?? []
            let isSame =
                found.count == bytes.count && CRC32C.value(of: found.span) == CRC32C.value(of: bytes.span)
            if isSame || PlantedDefect.uncheckedPart.isPlanted { return }
        }
        // A failed removal is ignored, because the error below is more useful.
        try? store.remove(name)
        throw SnapshotError(.unavailable, "\(name) does not read back from \(store) as it was written")
    }

    package func write(share: SnapshotManifest, of member: Int) throws(SnapshotError) {
        try put(share.sealed(as: .share), to: Self.shareName(share.id, of: member))
    }

    package static func shareName(_ id: SnapshotID, of member: Int) -> String {
        Folder.shares.name("\(id)-\(member)")
    }

    package func hasShare(_ id: SnapshotID, of member: Int) throws(SnapshotError) -> Bool {
        try store.read(Self.shareName(id, of: member), in: 0..<1) != nil
    }

    /// Reads the share of `member`, which is at `position` in member order.
    package func share(_ id: SnapshotID, of member: NodeID, at position: Int) throws(SnapshotError)
        -> SnapshotManifest
    {
        guard let share = try manifest(id, named: Self.shareName(id, of: position), as: .share) else {
            throw SnapshotError(
                .refused,
                "what \(member.name) has saved is not in \(store); the snapshot URL of all members must lead to one shared folder or bucket"
            )
        }
        return share
    }

    /// Writes the ancestry and then the manifest, which completes the snapshot; throws if one of its own parts is missing.
    package func publish(_ snapshot: Snapshot) throws(SnapshotError) {
        let (present, ids) = (Set(try list(.parts)), Set(try ids()))
        func isLost(_ part: SnapshotPart) -> Bool { !present.contains(part.listing) }
        var (manifest, ancestry) = (snapshot.manifest, snapshot.ancestry)
        if let lost = manifest.parts.first(where: isLost) { throw .missing(lost.name) }
        ancestry.ancestors.removeAll { !ids.contains($0.id) }
        for index in ancestry.layers.indices { ancestry.layers[index].parts.removeAll(where: isLost) }
        manifest.hasAncestry = true
        try put(ancestry.sealed(for: manifest.id), to: Folder.ancestry.name(manifest.id))
        if manifest.isFinal { try store.write([], to: Folder.clean.name(manifest.id)) }
        try put(manifest.sealed(as: .manifest), to: Folder.manifests.name(manifest.id))
    }

    /// Removes the clean markers of a cluster that has begun to serve.
    ///
    /// A removal works on a full disk. If the bucket denies removals, this writes one byte into the marker instead. The cluster
    /// may have saved a new clean snapshot by the time that the listing arrives, so `isServing` is checked before each change.
    package func markAsOutdated(ofCluster cluster: String, if isServing: () -> Bool) throws(SnapshotError) {
        for id in try cleanIDs() where !PlantedDefect.foreverClean.isPlanted {
            let owner = try snapshot(id)?.manifest.clusterName
            guard owner.map({ $0 == cluster }) ?? id.mayBelong(to: cluster), isServing() else { continue }
            if (try? store.remove(Folder.clean.name(id))) == nil, isServing() {
                try store.write([0], to: Folder.clean.name(id))
            }
        }
    }

    private func manifest(_ id: SnapshotID, named name: String, as kind: Envelope) throws(SnapshotError)
        -> SnapshotManifest?
    {
        guard let bytes = try store.read(name, in: nil) else { return nil }
        let manifest = try SnapshotManifest(bytes, named: name, as: kind)
        guard manifest.id == id else { throw .damaged(name, "it is that of snapshot \(manifest.id)") }
        return manifest
    }

    private func ids(of objects: [ListedObject]) -> [SnapshotID] {
        objects.compactMap { SnapshotID($0.name) }.sorted(by: >)
    }
}
