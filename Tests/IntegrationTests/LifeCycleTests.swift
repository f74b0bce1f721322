import Foundation
import GridTestSupport
import Testing

extension GridcachedTests {
    @Suite("From start to end")
    struct LifeCycleTests {
        private func gridctl(_ arguments: String..., at node: ServerProcess) async throws -> String {
            let address = try await node.httpAddress()
            return try await ExternalProgram(
                Built.program("gridctl").path, arguments + ["--address", address]
            ).finish()
        }

        @Test(
            "systemd hears when a node serves, that it is alive, that it reads its settings again, and that it ends"
        )
        func serviceManager() async throws {
            let socket = try NotifySocket()
            let node = try ServerProcess(
                [
                    "--local-node-id", "solo", "--local-address", "127.0.0.1:0", "--resp-bind-addr", "off",
                    "--http-bind-addr", "off",
                ], environment: ["NOTIFY_SOCKET": socket.path, "WATCHDOG_USEC": "300000"])

            let start = try await socket.lines(until: "READY=1").dropLast()
            #expect(
                start.allSatisfy {
                    $0.hasPrefix("EXTEND_TIMEOUT_USEC=") || $0.hasPrefix("STATUS=not ready: ")
                })
            _ = try await socket.lines(until: "STATUS=serving alone")
            _ = try await socket.lines(until: "WATCHDOG=1")
            _ = try await socket.lines(until: "WATCHDOG=1")

            node.send(SIGHUP)
            _ = try await socket.lines(until: "RELOADING=1")
            _ = try await socket.lines(until: "MONOTONIC_USEC=")
            _ = try await socket.lines(until: "READY=1")

            node.send(SIGTERM)
            _ = try await socket.lines(until: "STOPPING=1")
            #expect(try await node.waitForExit() == 0)
        }

        @Test(
            "Only a restart under systemd ends with the status that makes systemd start the node again",
            arguments: [(true, true, 4), (true, false, 0), (false, true, 0)])
        func restart(isSupervised: Bool, isRestart: Bool, status: Int32) async throws {
            let socket = try NotifySocket()
            let node = try ServerProcess(
                [
                    "--local-node-id", "solo", "--local-address", "127.0.0.1:0", "--resp-bind-addr", "off",
                    "--http-bind-addr", "127.0.0.1:0", "--virtual-nodes", "16",
                ], environment: isSupervised ? ["NOTIFY_SOCKET": socket.path] : [:])
            if isSupervised { _ = try await socket.lines(until: "READY=1") }

            let output =
                try await isRestart ? gridctl("leave", "--restart", at: node) : gridctl("leave", at: node)

            #expect(output == "the node has left the cluster and exited\n")
            #expect(try await node.waitForExit() == status)
            if isSupervised { _ = try await socket.lines(until: "STOPPING=1") }
        }

        @Test("Nodes that start together are ready as soon as they have found each other")
        func simultaneousStart() async throws {
            let seeds = try (0..<3).map { _ in try ReservedPort.takeAddress() }
            // Default timeouts: with short ones a busy machine gets a node suspected, which then rightly syncs again.
            let nodes = try seeds.enumerated().map { index, address in
                try ServerProcess([
                    "--local-node-id", "node-\(index)", "--local-address", address,
                    "--seed-addrs", seeds.joined(separator: ","), "--virtual-nodes", "16",
                    "--resp-bind-addr", "127.0.0.1:0", "--http-bind-addr", "127.0.0.1:0",
                ])
            }
            for node in nodes { try await node.waitFor("node.ready") }

            // What nobody has would be waited for for ten seconds.
            for node in nodes {
                var status = ""
                let deadline = ContinuousClock.now + .seconds(6)
                while ContinuousClock.now < deadline, !status.contains("Ready     yes") {
                    status = try await gridctl("status", at: node)
                }
                #expect(status.contains("Ready     yes"), "\(status)")
            }
        }

        @Test("A node without peers ends at once, whatever the delay")
        func solitude() async throws {
            let node = try ServerProcess.node("solo", "--http-drain-delay", "60s")
            try await node.waitFor("node.ready")

            node.send(SIGINT)

            #expect(try await node.waitForExit(within: .seconds(10)) == 0)
        }

        @Test("A second signal ends a node at once")
        func impatience() async throws {
            let other = try ServerProcess.node("alpha")
            let node = try ServerProcess.node(
                "beta", seeds: [try await other.peerAddress()], "--http-drain-delay", "60s")
            try await node.waitFor("node.ready", "members=2")
            node.send(SIGTERM)
            try await node.waitFor("node.leaving")

            node.send(SIGTERM)

            #expect(try await node.waitForExit(within: .seconds(5)) == 1)
        }

        @Test(
            "After SIGHUP a node takes another token, level and limit, and keeps what it has when something is wrong"
        )
        func reload() async throws {
            let folder = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString)
            try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: false)
            defer { try? FileManager.default.removeItem(at: folder) }
            let (file, token) = (folder.appendingPathComponent("node.yaml").path, folder.path + "/token")
            func settings(_ level: String, clients: Int = 1, _ more: String = "") -> String {
                """
                local_node_id: solo
                local_address: 127.0.0.1:0
                resp: {bind_addr: "127.0.0.1:0", max_clients: \(clients)}
                http: {bind_addr: "127.0.0.1:0", token_file: \(token)}
                log: {level: \(level)}
                \(more)
                """
            }
            try SecretFile.write("the-first-token-0\n", to: token)
            try SecretFile.write(settings("info"), to: file)
            let node = try ServerProcess(["--config", file])
            let client = try await node.connect()
            #expect(try await node.connect().receive() == .error("ERR max number of clients reached"))
            #expect(try await gridctl("log-level", "--token-file", token, at: node) == "info\n")

            try SecretFile.write("the-second-token-\n", to: token)
            let more = "weight: 2\nstorage: {max_memory_mb: 2000}"
            try SecretFile.write(settings("debug", clients: 2, more), to: file)
            node.send(SIGHUP)
            try await node.waitFor("configuration.waits", "setting=weight", "value=2")
            try await node.waitFor("configuration.reloaded")
            #expect(try await gridctl("log-level", "--token-file", token, at: node) == "debug\n")
            #expect(try await node.connect().call("PING") == .status("PONG"))
            #expect(
                try client.call("CONFIG", "GET", "maxclients") == .array([.bulk("maxclients"), .bulk("2")]))
            #expect(
                try client.call("CONFIG", "GET", "maxmemory")
                    == .array([.bulk("maxmemory"), .bulk("\(2000 << 20)")]))
            #expect(node.log.contains("configuration.changed setting=storage.max_memory_mb value=2000"))
            #expect(!node.log.contains("configuration.waits setting=storage"))

            try SecretFile.write(settings("loud"), to: file)
            node.send(SIGHUP)
            try await node.waitFor("configuration.refused")
            #expect(try await gridctl("log-level", "--token-file", token, at: node) == "debug\n")
            #expect(!node.log.contains("the-second-token-"))
        }

        @Test(
            "Neither a port nor a secret that moves keeps a node from taking over the rest, and an open port stays guarded"
        )
        func movedSettings() async throws {
            let folder = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString)
            try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: false)
            defer { try? FileManager.default.removeItem(at: folder) }
            let (file, token) = (folder.path + "/node.yaml", folder.path + "/token")
            let secrets = ["old", "new"].map { "\(folder.path)/\($0)" }
            let start = "{local_node_id: solo, local_address: '127.0.0.1:0', resp: {bind_addr: off}, "
            try SecretFile.write("the-first-token-0\n", to: token)
            try SecretFile.write(String(repeating: "secret", count: 8), to: secrets[0])
            try SecretFile.write(
                start + "network: {secret_file: \(secrets[0])}, "
                    + "http: {bind_addr: '127.0.0.1:0', token_file: \(token)}}", to: file)
            let node = try ServerProcess(["--config", file])
            let address = try await node.httpAddress()

            try FileManager.default.moveItem(atPath: secrets[0], toPath: secrets[1])
            try SecretFile.write(
                start + "network: {secret_file: \(secrets[1])}, http: {bind_addr: '127.0.0.2:0'}, "
                    + "log: {level: debug}}", to: file)
            node.send(SIGHUP)

            try await node.waitFor("configuration.reloaded")
            for setting in ["network.secret_file", "http.bind_addr", "http.token_file"] {
                try await node.waitFor("configuration.waits", "setting=\(setting)")
            }
            #expect(await ask("\(address)/v1/log-level").status == 401)
            #expect(await ask("\(address)/v1/log-level", token: "the-first-token-0").text == "debug\n")
        }

        @Test("An operator drains a node, takes it back, sets its level, and has it leave")
        func control() async throws {
            let first = try ServerProcess.node("alpha")
            let second = try ServerProcess.node("beta", seeds: [try await first.peerAddress()])
            try await second.waitFor("node.ready", "members=2")

            let isSafe = try await eventuallySafe(second)
            #expect(
                isSafe == "safe to stop 'beta': 1 other members keep 1 replicas of each key\n"
                    + "the handoff will take about 1 s\n")
            #expect(try await gridctl("drain", "--wait", "1", at: second).contains("0 Redis clients"))
            #expect(try await gridctl("status", at: second).contains("Ready     no: the node is drained"))
            _ = try await gridctl("resume", at: second)
            #expect(try await gridctl("status", at: second).contains("Ready     yes"))
            _ = try await gridctl("log-level", "debug", at: second)
            #expect(try await gridctl("log-level", at: second) == "debug\n")

            #expect(try await gridctl("leave", at: second) == "the node has left the cluster and exited\n")
            #expect(try await second.waitForExit() == 0)
            try await first.waitFor("member.left", "member=beta")
        }

        /// What `safe-to-stop` says once it is safe; before that it ends with 1.
        private func eventuallySafe(_ node: ServerProcess) async throws -> String {
            let address = try await node.httpAddress()
            let deadline = ContinuousClock.now + .seconds(30)
            while ContinuousClock.now < deadline {
                let program = try ChildProcess(
                    Built.program("gridctl"), ["safe-to-stop", "--address", address], environment: [:])
                await eventually(within: .seconds(20)) { program.exitStatus != nil }
                if program.exitStatus == 0 { return program.output }
                #expect(program.exitStatus == 1 && program.output.hasPrefix("not safe to stop 'beta': "))
            }
            return "never"
        }
    }
}
