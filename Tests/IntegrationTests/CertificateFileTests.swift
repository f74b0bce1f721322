import Foundation
import Testing

extension GridcachedTests {
    @Suite("Certificate files")
    struct CertificateFileTests {
        @Test(
            "A certificate that expires soon is logged and measured, until a renewed one is loaded",
            arguments: [Proof.Kind.certificate, .certificateOverQUIC])
        func expiry(kind: Proof.Kind) async throws {
            let proof = try await Proof(kind)
            try await proof.issue("alpha", days: 3)
            let (certificate, key) = ("\(proof.folder)/alpha.pem", "\(proof.folder)/alpha.key")
            let node = try ServerProcess.node(
                "alpha", proving: proof, "--resp-tls-certificate-file", certificate, "--resp-tls-key-file",
                key,
                "--http-h3-bind-addr", "127.0.0.1:0", "--http-h3-certificate-file", certificate,
                "--http-h3-key-file", key)
            func daysLeft() async throws -> [Double] {
                await ask(try node.httpAddress() + "/metrics").text.split(separator: "\n")
                    .filter { $0.hasPrefix("gridcache_certificate_expiry_timestamp_seconds{") }
                    .compactMap { $0.split(separator: " ").last.flatMap { Double($0) } }
                    .map { (($0 - Date().timeIntervalSince1970) / 86_400).rounded() }
            }

            for port in ["peer", "resp", "http3"] {
                try await node.waitFor("certificate.expiring", "port=\(port)")
            }
            try await proof.issue("alpha", days: 100)
            #expect(try await daysLeft() == [3, 3, 3])

            node.send(SIGHUP)
            try await node.waitFor("configuration.reloaded")
            #expect(try await daysLeft() == [100, 100, 100])
        }
    }
}
