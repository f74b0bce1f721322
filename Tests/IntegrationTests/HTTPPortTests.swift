import Foundation
import GridTestSupport
import Testing

extension GridcachedTests {
    @Suite("The HTTP port")
    struct HTTPPortTests {
        @Test("What is stored by HTTP is read by Redis clients, and the other way round")
        func entries() async throws {
            let node = try ServerProcess.node("solo")
            let client = try await node.connect()
            let address = try await node.httpAddress()

            #expect(await ask("\(address)/v1/keys/a%20b?ttl=50s", by: "PUT", body: "value").status == 204)
            #expect(try client.call("GET", "a b") == .bulk("value"))
            #expect(try client.call("TTL", "a b") == .integer(50))
            #expect(try client.call("SET", "c", "d") == .status("OK"))
            #expect(await ask("\(address)/v1/keys/c") == (200, "d"))
            #expect(await ask("\(address)/metrics").text.contains("\ngridcache_entries 2\n"))
        }

        @Test("The log of each node that a request needs tells the trace of the client")
        func trace() async throws {
            let first = try ServerProcess.node("alpha", "--replica-count", "1", "--log-level", "debug")
            let second = try ServerProcess.node(
                "beta", seeds: [try await first.peerAddress()], "--replica-count", "1", "--log-level", "debug"
            )
            try await second.waitFor("node.ready", "members=2")
            let address = try await second.httpAddress()
            let (trace, parent) = ("4bf92f3577b34da6a3ce929d0e0e4736", "00f067aa0ba902b7")

            // One of them belongs to the other node, but for one chance in a million.
            for number in 0..<20 {
                _ = await ask("\(address)/v1/keys/\(number)", trace: "00-\(trace)-\(parent)-01")
            }

            try await second.waitFor("http.answered", "trace_id=\(trace)", "parent_id=\(parent)")
            try await first.waitFor(
                "peer.asked", "member=beta", "request=read", "trace_id=\(trace)", "parent_id=\(parent)")
        }

        @Test("A node that is told to stop says first that it is not ready, and serves on for a while")
        func draining() async throws {
            let other = try ServerProcess.node("alpha")
            let node = try ServerProcess.node(
                "beta", seeds: [try await other.peerAddress()], "--http-drain-delay", "3s")
            try await node.waitFor("node.ready", "members=2")
            let client = try await node.connect()
            let address = try await node.httpAddress()

            node.send(SIGTERM)
            try await node.waitFor("node.leaving")

            #expect(await ask("\(address)/readyz") == (503, "the node is shutting down\n"))
            #expect(await ask("\(address)/livez") == (200, "alive\n"))
            #expect(try client.call("PING") == .status("PONG"))
            #expect(throws: Never.self) { try SocketClient(port: try #require(port(of: node))) }
            #expect(try await node.waitForExit() == 0)
        }

        private func port(of node: ServerProcess) -> UInt16? {
            node.line("resp.listening", [])?.split(separator: ":").last.flatMap { UInt16($0) }
        }

        @Test("A member is alive and ready although the others are gone")
        func isolation() async throws {
            let first = try ServerProcess.node("alpha")
            let second = try ServerProcess.node("beta", seeds: [try await first.peerAddress()])
            try await second.waitFor("node.ready", "members=2")
            let address = try await first.httpAddress()

            second.send(SIGKILL)
            try await first.waitFor("member.died", "member=beta")

            #expect(await ask("\(address)/livez").status == 200)
            #expect(await ask("\(address)/readyz").status == 200)
            let cluster = await ask("\(address)/v1/cluster").text
            #expect(cluster.contains(#""event": "died""#))
        }

        @Test("gridctl tells what each owner of a key holds, and ends with 1 when nobody answers")
        func commandLine() async throws {
            let first = try ServerProcess.node("alpha")
            let second = try ServerProcess.node("beta", seeds: [try await first.peerAddress()])
            try await second.waitFor("node.ready", "members=2")
            let address = try await first.httpAddress()
            #expect(await ask("\(address)/v1/keys/a%2Fb", by: "PUT", body: "value").status == 204)

            func gridctl(_ arguments: String...) async throws -> String {
                try await ExternalProgram(Built.program("gridctl").path, arguments + ["--address", address])
                    .finish()
            }

            var explanation = ""
            for _ in 0..<100 where !explanation.contains("all owners hold the same version") {
                explanation = try await gridctl("key", "explain", "a/b")
            }
            #expect(explanation.contains("all owners hold the same version"), "\(explanation)")
            #expect(try await gridctl("status").contains("Members   2 of 2 live"))
            let top = try await gridctl("top", "--count", "1")
            #expect(top.contains("Members   2 of 2 live") && !top.contains(" of 0 MiB"), "\(top)")
            #expect(top.contains("Status, with totals of all members"), "\(top)")
            let rate = top.split(separator: "\n").first { $0.hasPrefix("Commands") }
            #expect(rate?.last?.isNumber == true, "\(top)")
            #expect(try await gridctl("ring", "-o", "json") == (await ask("\(address)/v1/ring")).text)
            let lonely = try ChildProcess(
                Built.program("gridctl"), ["status", "--address", "127.0.0.1:1"], environment: [:])
            await eventually(within: .seconds(20)) { lonely.exitStatus != nil }
            #expect(lonely.exitStatus == 1)
            #expect(lonely.output.contains("no reply from http://127.0.0.1:1"))
        }

        @Test("With a token only probes are answered to everybody, and a bad token starts nothing")
        func token() async throws {
            let file = FileManager.default.temporaryDirectory.appendingPathComponent(
                "token-\(UUID().uuidString)")
            defer { try? FileManager.default.removeItem(at: file) }
            let token = "0123456789abcdef"
            try SecretFile.write("\(token)\n", to: file.path)
            let node = try ServerProcess.node("solo", "--http-token-file", file.path)
            let address = try await node.httpAddress()

            #expect(await ask("\(address)/livez").status == 200)
            #expect(await ask("\(address)/v1/stats").status == 401)
            #expect(await ask("\(address)/v1/stats", token: token).status == 200)
            let metrics = await ask("\(address)/metrics", token: token).text
            #expect(metrics.contains(#"gridcache_http_responses_total{code="401"} "#))
            #expect(!node.log.contains(token))

            try SecretFile.write("short\n", to: file.path)
            let refused = try ServerProcess.node("solo", "--http-token-file", file.path)
            #expect(try await refused.waitForExit() == 2)
            #expect(refused.log.contains("must start with a line of at least 16 printable ASCII characters"))
        }
    }
}
