import GridIdentity

/// The snapshots in one ``ObjectStore``.
///
///     manifests/ID          a complete snapshot
///     parts/ID-M-G-N        entries; later snapshots may refer to them
///     shares/ID-M           what member M has written, until the manifest is there
///     clean/ID              no cluster has served since this snapshot
///     members/…             see ``MemberDirectory``
package struct SnapshotShelf: Sendable {
    static let partFolder = "parts/"
    private static let manifestFolder = "manifests/"
    private static let shareFolder = "shares/"
    private static let cleanFolder = "clean/"

    package let store: any ObjectStore

    package init(_ store: any ObjectStore) { self.store = store }

    // MARK: Reading

    /// The complete snapshots, the latest first.
    package func ids() throws(SnapshotError) -> [SnapshotID] { try ids(in: Self.manifestFolder) }

    /// The snapshots since which no cluster has served.
    package func cleanIDs() throws(SnapshotError) -> [SnapshotID] { try ids(in: Self.cleanFolder) }

    package func manifest(_ id: SnapshotID) throws(SnapshotError) -> SnapshotManifest {
        try manifest(id, named: Self.manifestFolder + id.description, as: .manifest)
    }

    /// The latest snapshot whose manifest is sound; `skip` hears of the later ones.
    package func latest(skip: (SnapshotError) -> Void = { _ in }) throws(SnapshotError) -> SnapshotManifest? {
        for id in try ids() {
            do {
                return try manifest(id)
            } catch {
                guard error.kind == .damaged else { throw error }
                skip(error)
            }
        }
        return nil
    }

    /// Requires that no later release keeps its snapshots here; returns the latest one.
    @discardableResult
    func checkFormat() throws(SnapshotError) -> SnapshotID? {
        let ids = try ids()
        for name in ids.map({ Self.manifestFolder + $0.description }) {
            guard let header = try store.read(name, in: 0..<Envelope.headerByteCount) else { continue }
            do {
                try Envelope.manifest.checkHeader(of: header, named: name)
            } catch {
                if error.kind == .newerFormat { throw error }
            }
        }
        return ids.first
    }

    /// Gives `body` every entry of the sound blocks of a part; returns what is wrong with the rest.
    package func visit(_ part: SnapshotPart, _ body: EntryBlock.Visitor) throws(SnapshotError)
        -> SnapshotError?
    {
        guard let bytes = try store.read(part.name, in: nil) else {
            return SnapshotError(.damaged, "\(part.name) is missing")
        }
        let problem = part.stretches(with: .all).compactMap {
            $0.visit(Array(bytes[$0.range.clamped(to: bytes.indices)]), body)
        }.first
        guard problem == nil, bytes.count != part.byteCount || !bytes.starts(with: Envelope.part.header)
        else { return problem }
        return .damaged(part.name, "its header or its length is wrong")
    }

    // MARK: Writing

    /// The groups of the latest snapshot that a new one can refer to.
    func reusableGroups() throws(SnapshotError) -> [SnapshotManifest.Group] {
        try checkFormat()
        guard let latest = try latest() else { return [] }
        let present = Set(try store.list(Self.partFolder))
        return latest.groups.filter { group in
            group.parts.allSatisfy {
                present.contains(ListedObject(name: $0.fileName, byteCount: $0.byteCount))
            }
        }
    }

    func write(share: SnapshotManifest, of member: Int) throws(SnapshotError) {
        try store.write(share.sealed(as: .share), to: Self.shareFolder + "\(share.id)-\(member)")
    }

    func hasShare(_ id: SnapshotID, of member: Int) throws(SnapshotError) -> Bool {
        try store.read(Self.shareFolder + "\(id)-\(member)", in: 0..<1) != nil
    }

    /// Adds the shares of the members to `manifest`, and writes it.
    func complete(_ manifest: inout SnapshotManifest, members: [NodeID]) throws(SnapshotError) {
        for (position, member) in members.enumerated() {
            guard try hasShare(manifest.id, of: position) else {
                throw SnapshotError(
                    .refused,
                    "what \(member.name) has saved is not in \(store); the snapshot URL of all members must lead to one shared folder or bucket"
                )
            }
            let share = try self.manifest(
                manifest.id, named: Self.shareFolder + "\(manifest.id)-\(position)", as: .share)
            manifest.groups += share.groups
            manifest.end = max(manifest.end, share.end)
        }
        guard manifest.groups.reduce(SlotSet(), { $0.union($1.slots) }) == .all else {
            throw SnapshotError(.refused, "the members did not agree on their slots")
        }
        if manifest.isFinal { try store.write([], to: Self.cleanFolder + manifest.id.description) }
        try store.write(manifest.sealed(as: .manifest), to: Self.manifestFolder + manifest.id.description)
    }

    // MARK: Removing

    /// Notes that a cluster serves, which outdates every snapshot; being a removal, it works on a full disk.
    ///
    /// The cluster may have saved a clean snapshot by the time that the listing arrives, so it is asked whether it `isServing`.
    func markAsOutdated(if isServing: () -> Bool) throws(SnapshotError) {
        for id in try cleanIDs() where isServing() { try store.remove(Self.cleanFolder + id.description) }
    }

    /// Removes all but the latest snapshots, and what was written before `bound` that none of these needs.
    func keepLatest(_ count: Int, removingLeftoversBefore bound: SnapshotID) throws(SnapshotError) {
        var (kept, needed) = (Set<String>(), Set<String>())
        for id in try ids() where kept.count < count || id >= bound {
            do {
                needed.formUnion(try manifest(id).parts.map(\.fileName))
                kept.insert(id.description)
            } catch {
                guard error.kind == .damaged else { throw error }
            }
        }
        // Manifests go first, so that none refers to a part that is gone.
        for (folder, spared) in [
            (Self.manifestFolder, kept), (Self.partFolder, needed), (Self.shareFolder, Set()),
        ] {
            for object in try store.list(folder) where !spared.contains(object.name) {
                if let id = SnapshotID(beginning: object.name), id < bound {
                    try store.remove(folder + object.name)
                }
            }
        }
    }

    private func ids(in folder: String) throws(SnapshotError) -> [SnapshotID] {
        try store.list(folder).compactMap { SnapshotID($0.name) }.sorted(by: >)
    }

    private func manifest(_ id: SnapshotID, named name: String, as kind: Envelope) throws(SnapshotError)
        -> SnapshotManifest
    {
        guard let bytes = try store.read(name, in: nil) else {
            throw SnapshotError(.damaged, "there is no snapshot \(id) in \(store)")
        }
        let manifest = try SnapshotManifest(bytes, named: name, as: kind)
        guard manifest.id == id else { throw .damaged(name, "it is that of snapshot \(manifest.id)") }
        return manifest
    }
}
