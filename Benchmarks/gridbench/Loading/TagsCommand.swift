import GridCache
import GridCommandLine

/// Measures invalidations and watchers at scale, on four members with two copies.
struct TagsCommand {
    private let entryCount: Int
    private let watcherCount: Int

    init(_ arguments: ParsedCommand) throws(CommandProblem) {
        entryCount = try arguments.number("--entries", in: 10...2_000_000) ?? 1_000_000
        watcherCount = try arguments.number("--watchers", in: 1...16_384) ?? 10_000
    }

    func run() async throws(CommandProblem) {
        let cluster = try await LoopbackCluster.start(4, replicaCount: 2)
        do {
            for (count, clears) in [(10, false), (entryCount, false), (entryCount, true)] {
                try await invalidate(count, byClearing: clears, in: cluster.members)
            }
            try await invalidateDistinctTags(in: cluster.members)
            try await watch(in: cluster.members)
        } catch {
            throw CommandProblem(message: "\(error)")
        }
        await cluster.shutDown()
    }

    private func invalidate(_ count: Int, byClearing clears: Bool, in members: [GridCache]) async throws {
        let spaces = members.map { $0.namespace("n", of: Int.self) }
        for (number, keys) in Self.batches(of: count).enumerated() {
            try await spaces[number % spaces.count].set(
                Dictionary(uniqueKeysWithValues: zip(keys, keys)), tags: ["all"])
        }
        try await Task.sleep(for: .seconds(1))
        let before = try await servedCount(of: count, by: spaces)
        let time = try await ContinuousClock().measure {
            if clears { try await spaces[0].clear() } else { try await members[0].invalidate(tag: "all") }
        }
        let after = try await servedCount(of: count, by: spaces)
        print(
            "\(clears ? "clear" : "invalidate") over \(before) entries: \((time.inSeconds * 1e3).rounded(to: 2)) ms, \(after) served afterwards"
        )
    }

    /// Each key is asked for once, at the members in turn.
    private func servedCount(of count: Int, by spaces: [CacheNamespace<Int>]) async throws -> Int {
        var servedCount = 0
        for (number, keys) in Self.batches(of: count).enumerated() {
            servedCount += try await spaces[(number + 1) % spaces.count].get(keys: keys).count
        }
        return servedCount
    }

    private func invalidateDistinctTags(in members: [GridCache]) async throws {
        let (space, sampled) = (
            members[1].namespace("d", of: Int.self), Array(stride(from: 0, to: entryCount, by: 100))
        )
        for key in sampled { try await space.set(key, to: key, tags: ["tag \(key)"]) }
        for tags in Self.batches(of: entryCount) {
            try await members[0].invalidate(tags: tags.map { "tag \($0)" })
        }
        let byteCount = members.map(\.statistics.tagByteCount).max() ?? 0
        print(
            "\(entryCount) distinct tags: \(byteCount >> 10) KiB per member, \(try await space.get(keys: sampled).count) of \(sampled.count) served afterwards"
        )
    }

    private func watch(in members: [GridCache]) async throws {
        var watchers: [CacheChanges] = []
        for key in 0..<watcherCount { watchers.append(try await members[0].changes(key: "watched \(key)")) }
        let start = ContinuousClock.now
        let toldCount = try await withThrowingTaskGroup(of: Bool.self) { group in
            for watcher in watchers {
                group.addTask { try await watcher.first { _ in true }?.kind == .stored }
            }
            try await members[1].set(
                Dictionary(uniqueKeysWithValues: (0..<watcherCount).map { ("watched \($0)", "v") }))
            var count = 0
            for try await isTold in group where isTold { count += 1 }
            return count
        }
        let (time, byteCount) = (
            ContinuousClock.now - start, members.map(\.statistics.changeByteCount).max() ?? 0
        )
        print(
            "\(watcherCount) watchers: \(toldCount) told of their write within \(time.inSeconds.rounded(to: 2)) s, \(byteCount >> 10) KiB per member"
        )
        do throws(GridCacheError) {
            for key in 0...16_384 { watchers.append(try await members[0].changes(key: "further \(key)")) }
        } catch {
            print("watcher \(watchers.count + 1): \(error)")
        }
    }

    private static func batches(of count: Int) -> some Sequence<[Int]> {
        stride(from: 0, to: count, by: 1_000).lazy.map { Array($0..<min(count, $0 + 1_000)) }
    }
}
