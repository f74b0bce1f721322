import Foundation
import Testing

extension GridcachedTests {
    @Suite("Secrets")
    struct SecretTests {
        @Test(
            "No secret is in the log, the list of processes, the configuration, INFO, or anything that HTTP tells"
        )
        func planted() async throws {
            let folder = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString)
            try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: false)
            defer { try? FileManager.default.removeItem(at: folder) }
            let secrets = ["secret", "token", "headers"].map { "planted-\($0)-\(UUID().uuidString)" }
            let files = ["secret", "token", "headers"].map { folder.appendingPathComponent($0).path }
            try SecretFile.write(secrets[0], to: files[0])
            try SecretFile.write(secrets[1], to: files[1])
            try SecretFile.write("Authorization: Bearer \(secrets[2])", to: files[2])
            let flags = [
                "--local-node-id", "solo", "--local-address", "127.0.0.1:0", "--resp-bind-addr",
                "127.0.0.1:0",
                "--http-bind-addr", "127.0.0.1:0", "--log-level", "debug", "--network-secret-file", files[0],
                "--http-token-file", files[1], "--otlp-endpoint", "http://127.0.0.1:1", "--otlp-headers-file",
                files[2],
            ]
            let node = try ServerProcess(flags)
            let client = try await node.connect()
            let address = try await node.httpAddress()
            try await node.waitFor("otlp.failing")

            var told = [
                try String(contentsOfFile: "/proc/\(node.processID)/cmdline", encoding: .utf8),
                try String(contentsOfFile: "/proc/\(node.processID)/environ", encoding: .utf8),
            ]
            for words in [["INFO", "everything"], ["CONFIG", "GET", "*"], ["CLIENT", "LIST"]] {
                told.append("\(try client.pipeline([words]))")
            }
            for command in ["status", "stats", "ring", "hotkeys"] {
                told.append(
                    try await ExternalProgram(
                        Built.program("gridctl").path,
                        [command, "-o", "json", "--address", address, "--token-file", files[1]]
                    ).finish())
            }
            told.append(await ask("\(address)/metrics", token: secrets[1]).text)
            node.send(SIGHUP)
            try await node.waitFor("configuration.reloaded")
            let shown = try ServerProcess(["config", "show", "--origin"] + flags)
            #expect(try await shown.waitForExit() == 0)
            told += [node.log, shown.log]

            // Nothing is empty but the environment, in which only a sanitizer has something.
            #expect(
                told.indices.filter { told[$0].isEmpty } == (ChildProcess.sanitizerOptions.isEmpty ? [1] : [])
            )
            for secret in secrets {
                #expect(!told.contains { $0.contains(secret) }, "\(secret)")
            }
        }
    }
}
