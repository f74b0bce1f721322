import Foundation
import Testing

extension GridcachedTests {
    @Suite("Broken configuration files")
    struct BrokenFileTests {
        private let folder = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString)

        /// Runs the program with a file, and returns its exit status and what it wrote.
        private func run(_ words: String..., file text: String) async throws -> (
            status: Int32, output: String
        ) {
            try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
            defer { try? FileManager.default.removeItem(at: folder) }
            let file = folder.appendingPathComponent("node.yaml").path
            try SecretFile.write(text, to: file)
            let process = try ServerProcess(words + ["--config", file])
            let status = try await process.waitForExit()
            return (status, process.log.replacing(file, with: "FILE"))
        }

        @Test("Each mistake is one line with its place, ends the program with 2, and starts nothing")
        func mistakes() async throws {
            for (text, expected) in BrokenFile.all {
                let (status, output) = try await run(file: text)

                #expect(status == 2, "\(text)")
                #expect(output == "FILE:\(expected)\n", "\(text)")
            }
        }

        @Test("A secret that everybody can read is refused, unless everything is permitted")
        func exposedSecret() async throws {
            let secret = folder.path + "-secret"
            defer { try? FileManager.default.removeItem(atPath: secret) }
            let text = "network:\n  secret_file: \(secret)\n"
            try SecretFile.write(String(repeating: "s", count: 32), to: secret)
            #expect(try await run("check", file: text).output == "configuration is valid\n")

            try FileManager.default.setAttributes([.posixPermissions: 0o644], ofItemAtPath: secret)

            let (status, output) = try await run("check", file: text)
            #expect(status == 2)
            #expect(
                output.hasPrefix(
                    "FILE:2:16: network.secret_file: the file '\(secret)' is world-readable"))
            #expect(try await run("check", file: text + "insecure: true\n").status == 0)
        }

        @Test("Warnings are printed by check, and logged at startup and on reload")
        func warnings() async throws {
            let file = folder.path + ".yaml"
            defer { try? FileManager.default.removeItem(atPath: file) }
            let text =
                "local_node_id: ${POD}\nlocal_address: 127.0.0.1:0\nresp.bind_addr: 127.0.0.1:0\nhttp.bind_addr: off\n"
            try SecretFile.write(text, to: file)
            let environment = ["POD": "web-1", "GRIDCACHE_VERSION": "1.2"]

            let check = try ServerProcess(["check", "--config", file], environment: environment)
            #expect(try await check.waitForExit() == 0)
            #expect(
                check.log
                    == "warning: GRIDCACHE_VERSION: ignored: not a setting; see gridcached --help\nconfiguration is valid\n"
            )

            let node = try ServerProcess(["--config", file], environment: environment)
            try await node.waitFor("node.started", "node=web-1")
            try await node.waitFor("resp.listening")
            #expect(node.log.contains("configuration.doubtful reason=\"GRIDCACHE_VERSION: ignored"))

            try SecretFile.write(text + "log: {level: INFO, no_time: true}\n", to: file)
            node.send(SIGHUP)
            try await node.waitFor("configuration.reloaded")
            #expect(node.log.contains(":5:29: log.no_time: GridKV field with no effect"))
        }

        @Test("Users, token and header files may have a byte order mark and Windows line ends")
        func windowsFiles() async throws {
            let texts = [
                "# users\r\nuser app on >first ~* +@all\r\nuser ops on >second ~* +@all\r\n",
                "0123456789abcdef\r\n", "X-Team: cache\r\n\r\n",
            ]
            let files = texts.indices.map { "\(folder.path)-\($0)" }
            defer { for file in files { try? FileManager.default.removeItem(atPath: file) } }
            for (file, text) in zip(files, texts) { try SecretFile.write("\u{FEFF}" + text, to: file) }

            let node = try ServerProcess.node(
                "solo", "--resp-users-file", files[0], "--http-token-file", files[1], "--otlp-headers-file",
                files[2])
            let client = try await node.connect()

            #expect(try client.call("AUTH", "app", "first") == .status("OK"))
            #expect(try client.call("AUTH", "ops", "second") == .status("OK"))
        }

        @Test("Every setting is printed, with its place if that is wanted")
        func show() async throws {
            let text = "weight: 7\nlog: {level: warn}\n"

            let plain = try await run("config", "show", file: text)
            let full = try await run("config", "show", "--origin", "--zone", "north", file: text).output

            #expect(plain.status == 0)
            #expect(plain.output.contains("\nweight = 7\n") && plain.output.contains("\nreplica_count = 3\n"))
            for line in [
                "weight = 7 (FILE:1:9)", "log.level = warn (FILE:2:14)", "zone = north (--zone)",
                "replica_count = 3 (default)",
            ] {
                #expect(full.contains("\n\(line)\n"), "\(full)")
            }
        }
    }
}
