import Foundation
import GridNode
import GridStore
import GridVersioning
import Testing

@testable import GridCache

@Suite("Snapshots of embedded members", .timeLimit(.minutes(2)))
final class SnapshotTests: Sendable {
    private let folder = FileManager.default.temporaryDirectory.appending(path: "snapshots-\(UUID())")

    deinit { try? FileManager.default.removeItem(at: folder) }

    private func start(_ count: Int = 1, _ change: (inout GridCache.Options) -> Void = { _ in }) async throws
        -> [GridCache]
    {
        var options = GridCache.Options()
        (options.replicaCount, options.virtualNodeCount, options.ioThreadCount) = (2, 16, 1)
        options.minimumInitialMemberCount = count
        options.snapshots.url = "file://\(folder.path)"
        change(&options)
        let members = try (0..<count).map { _ in try GridCache(options: options) }
        for member in members { try await member.waitUntilReady() }
        return members
    }

    private func stop(_ members: [GridCache]) async {
        await withDiscardingTaskGroup { group in
            for member in members { group.addTask { await member.shutdown() } }
        }
    }

    private func files(in name: String) throws -> Set<String> {
        Set(try FileManager.default.contentsOfDirectory(atPath: folder.appending(path: name).path))
    }

    @Test("Three members stop together, and two others start with their keys, versions and tags")
    func restart() async throws {
        let first = try await start(3)
        for number in 0..<200 {
            try await first[number % 3].set("key \(number)", to: "\(number)", tags: ["t\(number % 2)"])
        }
        let version = try await first[0].set("lasting", to: "value", expiring: .after(.seconds(1_000)))
        try await first[1].delete("key 0")
        await stop(first)

        let second = try await start(2) { $0.replicaCount = 1 }

        for number in 0..<200 {
            #expect(
                try await second[0].get("key \(number)", as: String.self) == (number == 0 ? nil : "\(number)")
            )
        }
        let entry = try #require(try await second[1].entry("lasting"))
        #expect(entry.version == version && entry.timeToLive != nil)
        #expect(second.map(\.snapshots.restoredEntryCount).reduce(0, +) == 200)
        try await second[0].invalidate(tag: "t1")
        #expect(try await second[1].get(["key 1", "key 2"]) == [nil, Array("2".utf8)])
        await stop(second)
    }

    @Test("Thousands of cleared namespaces stay cleared after a restart, and the others keep their values")
    func clearedNamespaces() async throws {
        let first = try await start()
        for number in 0..<100 {
            try await first[0].namespace("kept \(number)", of: Int.self).set("k", to: number)
        }
        try await first[0].namespace("cleared 0", of: Int.self).set("k", to: 0)
        _ = try await first[0].snapshots.save()
        for number in 0..<3_000 { try await first[0].clear(namespace: "cleared \(number)") }
        await stop(first)

        let second = try await start()

        for number in 0..<100 {
            #expect(try await second[0].namespace("kept \(number)", of: Int.self).get("k") == number)
        }
        #expect(try await second[0].namespace("cleared 0", of: Int.self).get("k") == nil)
        await stop(second)
    }

    @Test("Small and large collections are saved and restored", arguments: [3, 100])
    func collections(count: Int) async throws {
        let first = try await start()
        var saved: [[[UInt8]]] = []
        for kind in CollectionKind.allCases {
            await first[0].fill(kind.typeName, as: kind, count: count)
            saved.append(await first[0].items(of: kind.typeName, as: kind))
        }
        await stop(first)

        let second = try await start()

        #expect(second[0].snapshots.restoredEntryCount == 4 && saved.allSatisfy { $0.count >= count })
        for (kind, items) in zip(CollectionKind.allCases, saved) {
            #expect(await second[0].items(of: kind.typeName, as: kind) == items)
        }
        await stop(second)
    }

    @Test(
        "Once a cluster has served, its snapshot is restored only within the maximum age",
        arguments: [0, 900])
    func outdated(maximumAge: Int) async throws {
        let first = try await start()
        try await first[0].set("key", to: "value")
        await stop(first)
        let second = try await start { $0.snapshots.maximumAge = .zero }[0]
        #expect(try await second.get("key") != nil)
        second.host.stop()
        try FileManager.default.removeItem(at: folder.appending(path: "members"))

        let third = try await start { $0.snapshots.maximumAge = .seconds(maximumAge) }

        #expect((try await third[0].get("key") != nil) == (maximumAge > 0))
        await stop(third)
    }

    @Test("A member that serves outdates the clean snapshot of one that ended apart from it")
    func endApart() async throws {
        let survivor = try await start()[0]
        let apart = folder.appending(path: "apart")

        await stop(try await start { $0.snapshots.url = "file://\(apart.path)" })
        for name in ["ancestry", "manifests", "clean"] {
            try FileManager.default.moveItem(
                at: apart.appending(path: name), to: folder.appending(path: name))
        }

        #expect(try files(in: "manifests").count == 1)
        while try !files(in: "clean").isEmpty { try await Task.sleep(for: .milliseconds(50)) }
        await survivor.shutdown()
    }

    @Test("Only changed parts are written again, what no snapshot needs is removed, and all is private")
    func increments() async throws {
        let cache = try await start { $0.snapshots.keptCount = 1 }[0]
        for number in 0..<100 { try await cache.set("key \(number)", to: "old") }
        try await cache.snapshots.save()
        let before = try files(in: "parts")

        try await cache.set("key 7", to: "new")
        let saved = try await cache.snapshots.save()

        let after = try files(in: "parts")
        #expect(
            after.subtracting(before).count == 1 && before.subtracting(after).count == 1 && after.count > 20)
        #expect(
            try files(in: "manifests") == [saved.id] && files(in: "shares").isEmpty && saved.entryCount == 100
        )
        for path in ["", "parts", "manifests/\(saved.id)"] + after.map({ "parts/\($0)" }) {
            let mode = try FileManager.default.attributesOfItem(atPath: folder.appending(path: path).path)[
                .posixPermissions]
            #expect(try #require(mode as? Int) & 0o077 == 0)
        }
        await cache.shutdown()
    }

    @Test("The snapshot of format version 1 opens whole")
    func fixture() async throws {
        let fixture = URL(filePath: #filePath).deletingLastPathComponent().appending(
            path: "Fixtures/snapshot-1")

        let cache = try await start {
            ($0.snapshots.url, $0.snapshots.sourceURL) = ("", "file://\(fixture.path)")
            $0.keysSpanDatabases = true
        }[0]

        #expect(cache.snapshots.restoredEntryCount == 6 && cache.snapshots.problem == nil)
        #expect(try await cache.get("{f}plain", as: String.self) == "value")
        #expect(try await cache.get("{f}long", as: String.self) == String(repeating: "compress ", count: 200))
        #expect(try await cache.get([0, 0xFE] as [UInt8]) == [0xFF, 0])
        #expect(try await cache.get([0xFF, 3] + "{f}database".utf8) == Array("three".utf8))
        #expect(try #require(try await cache.entry("{f}expiring")?.timeToLive) > .seconds(86_400))
        #expect(try await cache.get("{f}tagged", as: String.self) == "kept")
        try await cache.invalidate(tag: "kept")
        #expect(try await cache.get(["{f}tagged", "{f}invalidated", "{f}deleted"]) == [nil, nil, nil])
        await cache.shutdown()
    }

    @Test("A snapshot of release 0.2.0 opens with every type, its tags and its fences, and is then replaced")
    func releasedFixture() async throws {
        let fixture = URL(filePath: #filePath).deletingLastPathComponent().appending(
            path: "Fixtures/snapshot-0.2.0")
        try FileManager.default.copyItem(at: fixture, to: folder)

        let cache = try await start {
            ($0.snapshots.maximumAge, $0.snapshots.keptCount, $0.keysSpanDatabases) = (.zero, 1, true)
        }[0]

        #expect(cache.snapshots.restoredEntryCount == 12 && cache.snapshots.problem == nil)
        for count in [3, 300] {
            func texts(_ prefix: String) -> [[UInt8]] { (1...count).map { Array("\(prefix)\($0)".utf8) } }
            #expect(await Set(cache.items(of: "{f}hash\(count)", as: .hash)) == Set(texts("f") + texts("v")))
            #expect(await Set(cache.items(of: "{f}set\(count)", as: .set)) == Set(texts("m")))
            #expect(await cache.items(of: "{f}list\(count)", as: .list) == texts("e"))
            let ranked = await cache.items(of: "{f}zset\(count)", as: .sortedSet)
            for (index, member) in texts("m").enumerated() {
                let score = ranked[2 * index + 1]
                let number = Score(bytes: score.span)?.number
                #expect(ranked[2 * index] == member && number == Double(index) + 1.5)
            }
        }
        #expect(try await cache.get("{f}string", as: String.self) == "value")
        #expect(try await cache.entry("{f}expiring")?.timeToLive != nil)
        #expect(try await cache.get([0xFF, 5] + "{f}later".utf8) == Array("five".utf8))
        #expect(cache.replica.store.flushFences.stamps.map { $0.packed > 0 } == (0..<16).map { $0 == 5 })
        #expect(cache.replica.tags.fences.revision == 1)
        #expect(try await cache.get(["{f}tagged", "{f}invalidated"]) == [Array("kept".utf8), nil])
        try await cache.invalidate(tag: "kept")
        #expect(try await cache.get("{f}tagged") == nil)
        let saved = try await cache.snapshots.save()
        #expect(try files(in: "manifests") == [saved.id])
        await cache.shutdown()
    }

    @Test("Callers at all members share one save")
    func sharedSave() async throws {
        let members = try await start(3)

        let ids = try await withThrowingTaskGroup { group in
            for member in members + members { group.addTask { try await member.snapshots.save().id } }
            return try await group.reduce(into: Set<String>()) { $0.insert($1) }
        }

        // A caller that the scheduler holds back for long needs a second one.
        #expect(ids.count <= 2 && members.allSatisfy { $0.snapshots.problem == nil })
        await stop(members)
    }

    @Test("A cluster does not restore the snapshot of another one, and leaves it clean")
    func otherCluster() async throws {
        let production = try await start()
        try await production[0].set("key", to: "real")
        await stop(production)

        let staging = try await start { ($0.clusterName, $0.snapshots.keptCount) = ("staging", 1) }
        #expect(try await staging[0].get("key") == nil)
        try await staging[0].set("key", to: "test")
        await stop(staging)

        let again = try await start { $0.snapshots.maximumAge = .zero }
        #expect(try await again[0].get("key", as: String.self) == "real")
        await stop(again)
    }

    @Test("A start from a source that could not be read does not stand in the way of the next one")
    func mistypedSource() async throws {
        let fixture = URL(filePath: #filePath).deletingLastPathComponent().appending(
            path: "Fixtures/snapshot-1")
        let first = try await start { $0.snapshots.sourceURL = "file://\(fixture.path)0" }
        #expect(first[0].snapshots.problem != nil)
        await stop(first)

        let second = try await start { $0.snapshots.sourceURL = "file://\(fixture.path)" }

        #expect(second[0].snapshots.restoredEntryCount == 6)
        await stop(second)
    }

    @Test("A folder that cannot be written is reported, and the member serves")
    func unusable() async throws {
        try Data().write(to: folder)
        let cache = try await start()[0]

        try await cache.set("key", to: "value")

        await #expect(throws: GridCacheError.self) { try await cache.snapshots.save() }
        #expect(try #require(cache.snapshots.problem).contains(folder.path))
        await cache.shutdown()
    }

    @Test(
        "Wrong options are refused with the remedy",
        arguments: [("/var/cache", "file:///absolute/folder"), ("s3://bucket", "import GridCacheS3")])
    func refusals(url: String, remedy: String) {
        var options = GridCache.Options()
        options.snapshots.url = url

        let error = #expect(throws: GridCacheError.self) { try GridCache(options: options) }

        #expect(error?.description.contains(remedy) == true)
    }
}
