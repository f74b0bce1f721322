import Foundation
import Testing

extension GridcachedTests {
    @Suite("Checking the service's configuration")
    final class ServiceCheckTests: Sendable {
        private let folder = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString)
            .path

        /// Writes a file that needs a secret and names none, and a `systemctl` whose unit has both.
        init() throws {
            try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: false)
            for name in ["node", "other"] {
                try SecretFile.write("local_address: 192.0.2.1:7946\n", to: "\(folder)/\(name).yaml")
            }
            try SecretFile.write(String(repeating: "secret", count: 8), to: "\(folder)/secret")
            try SecretFile.write(
                """
                ExecStart={ path=/usr/bin/gridcached ; argv[]=/usr/bin/gridcached --config \(folder)/node.yaml ; }
                Environment=GRIDCACHE_DEFAULT_SECRET_FILE=\(folder)/secret
                User=\(geteuid())
                """, to: "\(folder)/unit")
            try SecretFile.write("#!/bin/sh\nexec /bin/cat \(folder)/unit\n", to: "\(folder)/script")
        }

        deinit { try? FileManager.default.removeItem(atPath: folder) }

        private func run(_ arguments: String...) async throws -> (status: Int32, output: String) {
            // Another process writes the program, because a file that a child of this one has inherited cannot be executed.
            _ = try await ExternalProgram.run("install", "\(folder)/script", "\(folder)/systemctl")
            let program = try ServerProcess(arguments, environment: ["PATH": folder], in: folder)
            return (try await program.waitForExit(), program.log)
        }

        @Test("The service's file, named or not, is checked and shown with the unit's variables")
        func serviceFile() async throws {
            let (bare, named) = (try await run("check"), try await run("check", "--config", "node.yaml"))
            let shown = try await run("config", "show", "--origin", "--config", "node.yaml")

            #expect(bare == named && bare.status == 0, "\(bare.output)")
            #expect(bare.output.hasPrefix("checking the configuration of gridcached.service, as its user"))
            #expect(shown.output.contains("GRIDCACHE_DEFAULT_SECRET_FILE"))
        }

        @Test("Another file, or the same with a further setting, is checked as it is")
        func otherSettings() async throws {
            let results = [
                try await run("check", "--config", "other.yaml"),
                try await run("check", "--config", "node.yaml", "--zone", "a"),
            ]

            #expect(
                results.allSatisfy { $0.status == 2 && $0.output.contains("peers are not authenticated") })
        }

        @Test("A file that the unit hides fails the check, although it can be read")
        func hiddenFile() async throws {
            let unit = try String(contentsOfFile: "\(folder)/unit", encoding: .utf8)
            try SecretFile.write(unit + "\nInaccessiblePaths=\(folder)/secret\n", to: "\(folder)/unit")

            let result = try await run("check")

            #expect(
                result.status == 2 && result.output.contains("is hidden from the service"), "\(result.output)"
            )
        }
    }
}
