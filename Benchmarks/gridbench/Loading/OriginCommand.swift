import GridCache
import GridCollections
import GridCommandLine
import GridDeterminism
import Synchronization

/// Puts loaders at four full members with two copies in front of an origin that changes, and counts what must not happen.
struct OriginCommand {
    /// A database in which each key has a revision.
    private final class Origin: Sendable {
        struct Row {
            var revision = 0
            /// No caller may get less any more.
            var invalidatedUpTo = 0
            var runningLoadCount = 0
        }

        let rows = Locked([Row](repeating: Row(), count: keyCount))
        let loadCount = Atomic(0)
        let needlessLoadCount = Atomic(0)
        let staleCount = Atomic(0)

        /// A load is needless if another one of its key is running, and the key has never changed.
        func load(_ key: Int) async throws -> String {
            loadCount.add(1, ordering: .relaxed)
            let revision = rows.withLock { rows in
                let row = rows[key]
                if row.runningLoadCount > 0, row.revision == 0 {
                    needlessLoadCount.add(1, ordering: .relaxed)
                }
                rows[key].runningLoadCount += 1
                return row.revision
            }
            defer { rows.withLock { $0[key].runningLoadCount -= 1 } }
            try await Task.sleep(for: .milliseconds(key % 1_000 == 999 ? 500 : 1))
            return "\(revision) " + String(repeating: "x", count: 400)
        }
    }

    private static let keyCount = 200_000
    private static let callerCount = 64

    private let callCount: Int
    private let origin = Origin()

    init(_ arguments: ParsedCommand) throws(CommandProblem) {
        callCount = try arguments.number("--calls", in: 1_000...1_000_000_000) ?? 1_000_000
    }

    func run() async throws(CommandProblem) {
        let cluster = try await LoopbackCluster.start(4, replicaCount: 2) {
            ($0.memoryLimitInBytes, $0.maximumValueByteCount) = (8 << 20, 1 << 16)
        }
        let members = cluster.members
        let outdatedCount: Int
        do {
            try await withThrowingDiscardingTaskGroup { group in
                for number in 0..<Self.callerCount {
                    group.addTask {
                        try await call(at: members[number % members.count], seed: UInt64(number))
                    }
                }
            }
            try await Task.sleep(for: .seconds(1))
            outdatedCount = try await countOutdated(at: members)
        } catch {
            throw CommandProblem(message: "\(error)")
        }
        let (stale, needless) = (
            origin.staleCount.load(ordering: .relaxed), origin.needlessLoadCount.load(ordering: .relaxed)
        )
        print(
            "\(callCount) calls, \(origin.loadCount.load(ordering: .relaxed)) loads, \(members.reduce(0) { $0 + $1.statistics.evictionCount }) evictions"
        )
        print(
            "\(needless) needless loads, \(stale) values served after their invalidation, \(outdatedCount) outdated values at the end"
        )
        await cluster.shutDown()
        guard stale + needless + outdatedCount == 0 else {
            throw CommandProblem(message: "all three must be 0")
        }
    }

    private func call(at member: GridCache, seed: UInt64) async throws {
        var random = SeededRandom(seed: seed)
        let rows = member.namespace("rows", of: String.self)
        for _ in 0..<callCount / Self.callerCount {
            // Low keys are popular, and only even ones change.
            let key = Int.random(
                in: 0..<min(Self.keyCount, 1 << Int.random(in: 2...18, using: &random)), using: &random)
            let kind = key.isMultiple(of: 2) ? Int.random(in: 0..<50, using: &random) : .max
            guard kind < 2 else {
                let floor = origin.rows.withLock { $0[key].invalidatedUpTo }
                let value = try await rows.get(key, tags: ["row \(key)"]) { [origin] in
                    try await origin.load(key)
                }
                if Self.revision(in: value) < floor { origin.staleCount.add(1, ordering: .relaxed) }
                continue
            }
            let revision = origin.rows.withLock { rows in
                rows[key].revision += 1
                return rows[key].revision
            }
            if kind == 0 {
                try await rows.delete(key)
            } else {
                try await member.invalidate(tag: "row \(key)")
                origin.rows.withLock { $0[key].invalidatedUpTo = max($0[key].invalidatedUpTo, revision) }
            }
        }
    }

    private func countOutdated(at members: [GridCache]) async throws -> Int {
        let rows = origin.rows.withLock { $0 }
        let changed = rows.indices.filter { rows[$0].revision > 0 }
        var count = 0
        for member in members {
            count += try await member.namespace("rows", of: String.self).get(keys: changed).count {
                Self.revision(in: $1) != rows[$0].revision
            }
        }
        return count
    }

    private static func revision(in value: String) -> Int { Int(value.prefix { $0 != " " }) ?? -1 }
}
