import Foundation
import GridCache
import Synchronization
import Testing

@Suite("Secret files of an embedded member", .timeLimit(.minutes(1)))
struct SecretFileTests {
    @Test("A member starts with a world-readable secret, and warns", arguments: [(0o644, 1), (0o640, 0)])
    func warning(permissions: Int, warningCount: Int) async throws {
        let path = FileManager.default.temporaryDirectory.appending(path: "secret-\(UUID())").path
        let secret = Data(String(repeating: "0123456789abcdef", count: 4).utf8)
        try #require(
            FileManager.default.createFile(
                atPath: path, contents: secret, attributes: [.posixPermissions: permissions]))
        defer { try? FileManager.default.removeItem(atPath: path) }
        var options = GridCache.Options()
        options.authentication = .sharedSecret(file: path)
        let events = Mutex<[GridCache.Event]>([])

        let cache = try GridCache(options: options, logLevel: .warning) { event in
            events.withLock { $0.append(event) }
        }
        try await cache.waitUntilReady()
        await cache.shutdown()

        let warnings = events.withLock { $0 }.filter { $0.name == "configuration.doubtful" }
        #expect(warnings.count == warningCount)
        #expect(warnings.allSatisfy { $0.metadata["reason"]?.contains(path) == true })
    }
}
