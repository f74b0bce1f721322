import Foundation
import GridCache
import Testing

extension GridcachedTests {
    @Suite("An app whose nodes are stopped and continued")
    struct StoppedClusterTests {
        @Test(
            "Its loaders go on alone, its cancelled writes are not applied, and its claim leaves no lock taken"
        )
        func stoppedNodes() async throws {
            let first = try ServerProcess.node("alpha")
            let seeds = [try await first.peerAddress()]
            let nodes = [first, try ServerProcess.node("beta", seeds: seeds)]
            defer { withExtendedLifetime(nodes) {} }
            var options = GridCache.Options()
            (options.weight, options.seeds, options.virtualNodeCount) = (0, seeds, 16)
            (options.minimumInitialMemberCount, options.ioThreadCount) = (3, 1)
            let cache = try GridCache(options: options)
            try await cache.waitUntilReady(timeout: .seconds(120))
            let texts = cache.namespace(
                "n", of: String.self, options: NamespaceOptions(fallbackTimeToLive: .seconds(600)))
            try await cache.withLock("warm", waitingAtMost: .seconds(120)) { _ in }

            for node in nodes {
                node.send(SIGSTOP)
                let isStopped = try await eventually(within: .seconds(60)) {
                    try String(contentsOfFile: "/proc/\(node.processID)/status", encoding: .utf8).contains(
                        "(stopped)")
                }
                try #require(isStopped)
            }
            let claim = Task {
                try await cache.withLock("l", leaseDuration: .seconds(3_600), waitingAtMost: .zero) { _ in }
            }
            for round in 0..<20 { #expect(try await texts.get("k") { "load \(round)" } == "load 0") }
            #expect(cache.statistics.isDegraded)
            let writes = (0..<500).map { key in Task { try await cache.set("w\(key)", to: "v") } }
            for write in writes { write.cancel() }
            var withdrawn: [String] = []
            for (key, write) in writes.enumerated() {
                guard case .failure(GridCacheError.cancelled(mayBeApplied: false)) = await write.result else {
                    continue
                }
                withdrawn.append("w\(key)")
            }
            await #expect(throws: GridCacheError.self) { try await claim.value }
            for node in nodes { node.send(SIGCONT) }

            try await cache.withLock("l", waitingAtMost: .seconds(120)) { _ in }
            #expect(await eventually(within: .seconds(120)) { !cache.statistics.isDegraded })
            #expect(try await texts.get("k") { "later" } == "later")
            // A node that is catching up on a busy machine may let a read time out.
            var values: [[UInt8]?]?
            for _ in 0..<120 where values == nil {
                values = try? await cache.get(withdrawn)
                if values == nil { try await Task.sleep(for: .milliseconds(500)) }
            }
            #expect(values?.allSatisfy { $0 == nil } == true)
            await cache.shutdown(timeout: .zero)
        }
    }
}
