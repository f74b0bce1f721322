import GridCache
import GridCommandLine
import Synchronization

/// Has thousands of tasks at four members call a loader at once, and requires one load for each key, and each result stored.
struct StampedeCommand {
    private final class Counter: Sendable {
        let loadCount = Atomic(0)
    }

    private let taskCount: Int

    init(_ arguments: ParsedCommand) throws(CommandProblem) {
        taskCount = try arguments.number("--tasks", in: 10...1_000_000) ?? 10_000
    }

    func run() async throws(CommandProblem) {
        let cluster = try await LoopbackCluster.start(4, replicaCount: 2)
        print(Table.line("tasks", "keys", "loads", "stored", "seconds"))
        var isRight = true
        do {
            for keyCount in [taskCount, taskCount / 10] where try await !stampede(cluster, keyCount: keyCount)
            {
                isRight = false
            }
        } catch {
            throw CommandProblem(message: "\(error)")
        }
        await cluster.shutDown()
        guard isRight else { throw CommandProblem(message: "a key was loaded twice, or is not stored") }
    }

    private func stampede(_ cluster: LoopbackCluster, keyCount: Int) async throws -> Bool {
        let namespaces = cluster.members.map { $0.namespace("keys-\(keyCount)", of: String.self) }
        let (counter, start) = (Counter(), ContinuousClock.now)
        try await withThrowingDiscardingTaskGroup { group in
            for task in 0..<taskCount {
                let namespace = namespaces[task * namespaces.count / taskCount]
                group.addTask {
                    _ = try await namespace.get(task % keyCount) {
                        counter.loadCount.add(1, ordering: .relaxed)
                        try await Task.sleep(for: .milliseconds(20))
                        return "value"
                    }
                }
            }
        }
        let (seconds, loadCount) = (
            (ContinuousClock.now - start).inSeconds, counter.loadCount.load(ordering: .relaxed)
        )
        // The last results may not have reached every owner.
        try await Task.sleep(for: .milliseconds(500))
        var storedCount = 0
        for key in 0..<keyCount where try await namespaces[0].get(key) != nil { storedCount += 1 }
        print(
            Table.line(
                "\(taskCount)", "\(keyCount)", "\(loadCount)", "\(storedCount)", seconds.rounded(to: 1)))
        return loadCount == keyCount && storedCount == keyCount
    }
}
