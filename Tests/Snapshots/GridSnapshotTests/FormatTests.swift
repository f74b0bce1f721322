import GridCollections
import GridDeterminism
import GridIdentity
import GridStore
import GridVersioning
import Testing

@testable import GridSnapshot
@testable import GridSnapshotFormat

@Suite("The format of snapshots")
struct FormatTests {
    private let now = WallTime(milliseconds: 1_700_000_000_000)
    private let store = ShardedStore(
        StoreConfiguration(memoryLimitInBytes: 16 << 20, maximumValueByteCount: 1 << 20, hashSeed: 1))

    /// Fills the store with keys of one range of slots, and returns them with their group and its objects.
    private func written(seed: UInt64) throws -> (
        entries: [[UInt8]: [UInt8]], SnapshotManifest, objects: [String: [UInt8]]
    ) {
        var (random, entries) = (SeededRandom(seed: seed), [[UInt8]: [UInt8]]())
        let slots = GroupWriter.groups(of: .all)[3].slots
        let names = (0..<20_000).map { Array("\($0)".utf8) }.filter { slots.contains(KeySlot(of: $0.span)) }
        for (number, name) in names.enumerated() {
            let key = number % 2 == 0 ? name : Array("{".utf8) + names[0] + "}\(number)".utf8
            let value = (0..<Int.random(in: 0...4_000, using: &random)).map { _ in
                UInt8.random(in: 0...(number % 3 == 0 ? 1 : 255), using: &random)
            }
            let version = Version(
                timestamp: HybridTimestamp(wall: now, counter: 0), origin: OriginTag(rawValue: 1))
            _ = try store.store(
                value.span, forKey: key.span, in: KeySlot(of: key.span), version: version, at: now)
            entries[key] = value
        }
        var manifest = SnapshotManifest(id: SnapshotID(rawValue: 7), clusterName: "c")
        var (writer, objects) = (
            GroupWriter(of: slots, in: store, namePrefix: "\(manifest.id)-0-3"), [String: [UInt8]]()
        )
        while let (name, bytes) = writer.nextPart(at: now) { objects[name] = bytes }
        manifest.groups = [writer.group]
        return (entries, manifest, objects)
    }

    private func read(_ slots: SlotSet, of manifest: SnapshotManifest, in objects: [String: [UInt8]]) -> (
        entries: [[UInt8]: [UInt8]], problems: [SnapshotError], byteCount: Int
    ) {
        var (entries, byteCount) = ([[UInt8]: [UInt8]](), 0)
        let problems = manifest.parts.flatMap { $0.stretches(with: slots) }.compactMap { stretch in
            byteCount += stretch.range.count
            return stretch.visit(
                objects[stretch.name].map { Array($0[stretch.range.clamped(to: $0.indices)]) }
            ) { key, metadata, stored in
                entries[[UInt8](copying: key)] = metadata.encoding.expanded(stored, maximumByteCount: 1 << 20)
            }
        }
        return (entries, problems, byteCount)
    }

    @Test("Entries come back from several parts, and a few slots cost a fraction of the reading")
    func roundTrip() throws {
        let (entries, manifest, objects) = try written(seed: 1)
        let few = SlotSet(manifest.groups[0].slots.sorted.suffix(20))

        let (whole, part) = (read(.all, of: manifest, in: objects), read(few, of: manifest, in: objects))

        #expect(try SnapshotManifest(manifest.sealed(as: .manifest), named: "m") == manifest)
        #expect(whole.entries == entries && whole.problems.isEmpty && objects.count > 1)
        #expect(entries.keys.allSatisfy { !few.contains(KeySlot(of: $0.span)) || part.entries[$0] != nil })
        #expect(part.byteCount * 4 < whole.byteCount)
    }

    @Test("Whatever happens to a part, it is named and no entry of it is wrong")
    func damagedParts() throws {
        let (entries, manifest, objects) = try written(seed: 2)
        var random = SeededRandom(seed: 3)
        for round in 0..<12 {
            var (damaged, part) = (objects, manifest.parts[round % manifest.parts.count])
            let offset = Int.random(in: Envelope.headerByteCount..<part.byteCount, using: &random)
            if round % 3 == 0 {
                damaged[part.name]?.removeSubrange(offset...)
            } else {
                damaged[part.name]?[offset] ^= 1 << UInt8(round % 8)
            }

            let found = read(.all, of: manifest, in: damaged)

            #expect(found.entries.count < entries.count && found.entries.allSatisfy { entries[$0] == $1 })
            #expect(found.problems.first?.description.hasPrefix(part.name) == true)
        }
    }

    @Test("A manifest with any flipped bit, or cut anywhere, is refused")
    func damagedManifests() throws {
        let bytes = try written(seed: 4).1.sealed(as: .manifest)
        for offset in bytes.indices {
            var flipped = bytes
            flipped[offset] ^= 2

            let error = #expect(throws: SnapshotError.self) { try SnapshotManifest(flipped, named: "m") }

            #expect(error?.kind == ((8...9).contains(offset) ? .newerFormat : .damaged))
            #expect(throws: SnapshotError.self) { try SnapshotManifest(Array(bytes[..<offset]), named: "m") }
        }
    }

    @Test("A manifest cannot name a file outside of its folder")
    func escape() {
        var manifest = SnapshotManifest(id: SnapshotID(rawValue: 7), clusterName: "c")
        manifest.groups = [
            .init(slots: .all, digest: 0, parts: [SnapshotPart(fileName: "\(manifest.id)/../../x")])
        ]

        #expect(throws: SnapshotError.self) {
            try SnapshotManifest(manifest.sealed(as: .manifest), named: "m")
        }
    }

    @Test("URLs are read as people write them")
    func urls() {
        #expect(SnapshotURL("file:///var//my%20cache/") == .folder("/var/my cache"))
        #expect(SnapshotURL("FILE://localhost/100%") == .folder("/100%"))
        #expect(SnapshotURL("s3://b") == .bucket("b", prefix: ""))
        #expect(SnapshotURL("s3://b/x/y/") == .bucket("b", prefix: "x/y/"))
        for text in [
            "", "/var", "file://var", "s3://", "s3://key:secret@b", "s3://b/../x", "http://b", "file:///a\n",
        ] {
            #expect(SnapshotURL(text) == nil)
        }
    }
}
