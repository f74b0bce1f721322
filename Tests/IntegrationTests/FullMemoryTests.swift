import Foundation
import GridTestSupport
import Testing

extension GridcachedTests {
    @Suite("A node whose memory is full")
    struct FullMemoryTests {
        private static let flags = [
            "--storage-max-memory-mb", "4", "--storage-max-value-mb", "1", "--storage-compression=false",
        ]
        private let value = String(repeating: "x", count: 50_000)
        private let refusal = "OOM command not allowed when used memory > 'maxmemory'."

        private func start(_ more: [String] = []) throws -> ServerProcess {
            try ServerProcess(
                [
                    "--local-node-id", "alpha", "--local-address", "127.0.0.1:0",
                    "--resp-bind-addr", "127.0.0.1:0", "--http-bind-addr", "127.0.0.1:0",
                ] + Self.flags + more)
        }

        /// Returns how many of 200 values were stored.
        private func fill(_ client: SocketClient) throws -> Int {
            try (0..<200).count { try client.call("SET", "key:\($0)", value) == .status("OK") }
        }

        @Test("By default it evicts any key, and says so")
        func standard() async throws {
            let node = try start()
            let client = try await node.connect()

            #expect(try fill(client) == 200)
            #expect(
                try client.call("CONFIG", "GET", "maxmemory-policy")
                    == .array([.bulk("maxmemory-policy"), .bulk("allkeys-lru")]))
            #expect(
                "\(try client.call("INFO", "memory"))".contains("maxmemory_policy:allkeys-lru"))
            withExtendedLifetime(node) {}
        }

        @Test(
            "It refuses writes whole, until keys are deleted or the policy changes",
            arguments: ["noeviction", "volatile-ttl"])
        func refusing(policy: String) async throws {
            let node = try start(["--storage-eviction-policy", policy])
            let client = try await node.connect()

            let count = try fill(client)

            #expect((60..<80).contains(count))
            #expect(try client.call("SET", "other", value) == .error(refusal))
            #expect(try client.call("RPUSH", "other", value) == .error(refusal))
            #expect(try client.call("RENAME", "key:0", "other") == .error(refusal))
            #expect(try client.call("DBSIZE") == .integer(.init(count)))
            #expect("\(try client.call("INFO", "memory"))".contains("maxmemory_policy:\(policy)"))

            #expect(try client.call("DEL", "key:0") == .integer(1))
            #expect(try client.call("SET", "other", value) == .status("OK"))
            #expect(try client.call("CONFIG", "SET", "maxmemory-policy", "sometimes") != .status("OK"))
            #expect(try client.call("CONFIG", "SET", "maxmemory-policy", "allkeys-lfu") == .status("OK"))
            #expect(try fill(client) == 200)
            withExtendedLifetime(node) {}
        }
    }
}
