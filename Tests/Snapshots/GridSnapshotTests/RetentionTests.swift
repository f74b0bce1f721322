import GridCollections
import GridDeterminism
import GridIdentity
import GridReplication
import GridStore
import GridVersioning
import GridWire
import Testing

@testable import GridSnapshot
@testable import GridSnapshotFormat

@Suite("The retention of snapshots")
struct RetentionTests {
    private let shelf = SnapshotShelf(MemoryStore())

    /// Saves a snapshot of one part as a coordinator does, with `keep: 1`.
    @discardableResult
    private func save(
        _ entryCount: Int, from parent: Snapshot? = nil, mayLack: Bool = false, isFlushed: Bool = false,
        of cluster: String = "c"
    ) throws -> Snapshot {
        let id = SnapshotID(
            after: try shelf.ids().first, at: WallTime(milliseconds: 1), ofCluster: cluster, writer: 0)
        var snapshot = Snapshot(manifest: SnapshotManifest(id: id, clusterName: cluster))
        var writer = WireWriter()
        for number in 0..<max(entryCount, 1) {
            let key = Array("key \(number)".utf8)
            let version = Version(timestamp: .init(packed: 1), origin: .init(rawValue: 1))
            writer.writeEntry(
                key: key.span, metadata: EntryMetadata(version: version, expiry: nil), stored: key.span)
        }
        var bytes = writer.takeBytes()
        let block = EntryBlock(packing: &bytes, count: entryCount, of: 0...0)
        let part = SnapshotPart(fileName: "\(id)-0-0-0", blocks: [block])
        try shelf.put(Envelope.part.header + bytes, to: part.name)
        snapshot.manifest.groups = [.init(slots: .all, digest: 0, parts: [part])]
        if isFlushed {
            snapshot.manifest.flushFences = FlushFences(flushing: nil, upTo: .init(packed: id.rawValue))
        }
        if let parent { snapshot.descend(from: parent, mayLack: mayLack) }
        try shelf.publish(snapshot)
        var (retention, limits) = (try Retention(of: cluster, on: shelf), SnapshotConfiguration())
        limits.keptCount = 1
        try retention.apply(after: id, limits, sparing: nil)
        return snapshot
    }

    /// The entry counts of the snapshots, the latest first; each must have its part, and no other part may be left.
    private func counts() throws -> [Int] {
        let manifests = try shelf.ids().map(shelf.manifest)
        #expect(Set(try shelf.list(.parts)) == Set(manifests.flatMap(\.parts).map(\.listing)))
        #expect(try shelf.list(.ancestry).count == manifests.count)
        return manifests.map(\.entryCount)
    }

    @Test("A descendant replaces a snapshot, even with fewer entries")
    func replaced() throws {
        try save(3, from: save(100))

        #expect(try counts() == [3])
    }

    @Test("The snapshots of a cluster that has started cold do not, however large")
    func coldStart() throws {
        let unread = try save(100)

        let latest = try save(500, from: save(0))

        #expect(try counts() == [500, 100])
        #expect(try Retention(of: "c", on: shelf).held(besides: latest.id) == [unread.id])
    }

    @Test("After a possible loss a snapshot is held until a descendant has nine tenths of its entries")
    func loss() throws {
        let partial = try save(89, from: save(40, from: save(100), mayLack: true))
        #expect(try counts() == [89, 100])

        try save(90, from: partial)

        #expect(try counts() == [90])
    }

    @Test("A flush is no loss")
    func flush() throws {
        try save(0, from: save(100), mayLack: true, isFlushed: true)

        #expect(try counts() == [0])
    }

    @Test("Of many held snapshots the newest and the largest stay, and no empty one")
    func limit() throws {
        for count in [100, 5, 70, 0, 6, 80, 7, 1, 0, 0] { try save(count) }

        #expect(try counts() == [0, 1, 80, 70, 100])
    }

    @Test("Losses of members do not push out a snapshot that was never restored")
    func limitOfRelatives() throws {
        try save(5)
        var latest = try save(6_400)

        for count in [3_200, 1_600, 800, 400, 200, 100] {
            latest = try save(count, from: latest, mayLack: true)
        }

        #expect(try counts() == [100, 200, 1_600, 3_200, 6_400, 5])
    }

    @Test("Leftovers are removed, but not the snapshots and the unfinished saves of another cluster")
    func clusters() throws {
        try save(100, of: "other")
        for cluster in ["c", "other"] {
            let id = SnapshotID(after: nil, at: WallTime(milliseconds: 0), ofCluster: cluster, writer: 0)
            for name in ["shares/\(id)-0", "manifests/\(id).partial"] { try shelf.put([1], to: name) }
        }

        try save(2, from: save(1))

        let left = try (shelf.list(.shares) + shelf.list(.manifests)).filter { SnapshotID($0.name) == nil }
        #expect(
            left.count == 2 && left.allSatisfy { SnapshotID(beginning: $0.name)?.mayBelong(to: "c") == false }
        )
        #expect(try counts() == [2, 100])
    }

    @Test("Only the change records of the base stay, also when that is the snapshot just saved")
    func changeRecords() throws {
        let former = try save(1)
        let base = try save(2, from: former)
        for id in [former.id, base.id] { try shelf.put([1], to: "changes/\(id)-1") }
        var retention = try Retention(of: "c", on: shelf)

        try retention.apply(after: base.id, SnapshotConfiguration(), sparing: base.id)

        #expect(try shelf.list(.changes).map(\.name) == ["\(base.id)-1"])
    }

    @Test("A promoted snapshot is the latest and clean, and the one that it supersedes is held")
    func promotion() throws {
        let (unread, cold) = (try save(100), try save(1))

        let id = try shelf.promote(unread.manifest, at: WallTime(milliseconds: 1)).id

        #expect(try shelf.latest { $0 == "c" }?.entryCount == 100)
        #expect(try shelf.cleanIDs() == [id])
        #expect(try Retention(of: "c", on: shelf).held(besides: id) == [cold.id])
    }

    @Test(
        "A snapshot with a missing or damaged object is not promoted",
        arguments: [SnapshotShelf.Folder.parts, .ancestry], [true, false])
    func refusedPromotion(folder: SnapshotShelf.Folder, isMissing: Bool) throws {
        let snapshot = try save(100)
        let name = folder.name(try #require(try shelf.list(folder).first).name)
        if isMissing { try shelf.store.remove(name) } else { try damage(name) }

        let error = #expect(throws: SnapshotError.self) {
            try shelf.promote(shelf.manifest(snapshot.id), at: WallTime(milliseconds: 1))
        }

        #expect(error?.description.contains("in memory is not restored: \(name) is") == true)
        #expect(try shelf.ids() == [snapshot.id])
    }

    @Test("On request a promotion leaves out a damaged part and names it, and the original is held")
    func partialPromotion() throws {
        var snapshot = try save(100)
        let sound = try save(7)
        let name = snapshot.manifest.parts[0].name
        snapshot.manifest.groups[0].parts += sound.manifest.parts
        try damage(name)

        let (id, skipped) = try shelf.promote(
            snapshot.manifest, skipsDamaged: true, at: WallTime(milliseconds: 1))

        #expect(skipped.map(\.description) == ["\(name) is damaged: a checksum is wrong (100 entries)"])
        #expect(try shelf.manifest(id).parts == sound.manifest.parts)
        #expect(try Retention(of: "c", on: shelf).held(besides: id).contains(snapshot.id))
    }

    private func damage(_ name: String) throws {
        var bytes = try #require(try shelf.store.read(name, in: nil))
        bytes[bytes.count - 1] ^= 1
        try shelf.store.write(bytes, to: name)
    }
}
