import Foundation
import Testing

extension GridcachedTests {
    @Suite("Proxies in the environment")
    struct ProxyTests {
        @Test("gridctl asks a node on this machine directly", arguments: ["127.0.0.1", "localhost"])
        func loopback(host: String) async throws {
            let node = try ServerProcess.node("solo")
            let address = try await node.httpAddress().replacing("127.0.0.1", with: host)
            // The node's Redis port stands in for a proxy that answers nothing.
            let proxy = "http://127.0.0.1:\(try await node.clientPort())"

            let result = try await FinishedProgram(
                URL(fileURLWithPath: "/usr/bin/env"),
                ["http_proxy=\(proxy)", Built.program("gridctl").path, "members", "--address", address])

            #expect(result.status == 0, "\(result.output)")
            withExtendedLifetime(node) {}
        }
    }
}
