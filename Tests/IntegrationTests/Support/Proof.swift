import Foundation
import Testing

/// What the nodes of a test prove to one another, with the files that it takes; they disappear with this object.
final class Proof: Sendable {
    enum Kind: CaseIterable, Sendable {
        case nothing
        case secret
        case certificate
        case certificateOverQUIC
    }

    /// The nodes that have certificates.
    private static let names = ["alpha", "beta", "gamma", "delta"]

    let folder = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString).path
    private let kind: Kind

    init(_ kind: Kind) async throws {
        self.kind = kind
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: false)
        switch kind {
        case .nothing: break
        case .secret:
            try SecretFile.write(String(repeating: "s", count: 32), to: "\(folder)/secret")
        case .certificate, .certificateOverQUIC:
            try await pki("init")
            for name in Self.names { try await issue(name) }
        }
    }

    deinit { try? FileManager.default.removeItem(atPath: folder) }

    /// Issues a certificate, in place of the one that the node has.
    func issue(_ name: String) async throws { try await pki("issue", "--node", name) }

    /// The same with a validity of so many days.
    func issue(_ name: String, days: Int) async throws {
        try await pki("issue", "--node", name, "--days", "\(days)")
    }

    private func pki(_ arguments: String...) async throws {
        let program = Built.program("gridctl").path
        _ = try await ExternalProgram(
            program, ["pki"] + arguments + ["--directory", folder, "--cluster", "gridcache"]
        ).finish()
    }

    /// What the node is told on its command line.
    func flags(of name: String) -> [String] {
        let files = [
            "--network-tls-ca-file", "\(folder)/ca.pem", "--network-tls-certificate-file",
            "\(folder)/\(name).pem", "--network-tls-key-file", "\(folder)/\(name).key",
        ]
        return switch kind {
        case .nothing: []
        case .secret: ["--network-secret-file", "\(folder)/secret"]
        case .certificate: files
        case .certificateOverQUIC: files + ["--network-type", "quic"]
        }
    }
}
