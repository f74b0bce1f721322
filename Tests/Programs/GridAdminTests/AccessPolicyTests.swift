import Testing

@testable import GridAdmin

@Suite("Access to the HTTP port")
struct AccessPolicyTests {
    private func status(
        _ policy: AccessPolicy, _ target: String, _ fields: [HTTPRequest.Field: String] = [:]
    ) -> HTTPResponse.Status? {
        policy.refusal(of: HTTPRequest("GET", target, fields))?.status
    }

    @Test("With a token, everything but probes needs it")
    func token() {
        let policy = AccessPolicy(token: Array("0123456789abcdef".utf8))

        #expect(status(policy, "/livez") == nil)
        #expect(status(policy, "/readyz") == nil)
        for target in ["/metrics", "/v1/cluster", "/v1/keys/a", "//livez", "/livez/"] {
            #expect(status(policy, target) == .unauthorized, "\(target)")
            #expect(status(policy, target, [.authorization: "Bearer 0123456789abcdeF"]) == .unauthorized)
            #expect(status(policy, target, [.authorization: "0123456789abcdef"]) == .unauthorized)
            #expect(status(policy, target, [.authorization: "Bearer 0123456789abcdef"]) == nil)
        }
    }

    @Test(
        "Without a token, a web page cannot ask under a name of its own",
        arguments: [
            ("127.0.0.1:7980", true), ("[::1]:7980", true), ("localhost:7980", true), ("localhost", true),
            ("node-1:7980", true), ("node.cluster.internal", false), ("evil.local", false), ("", true),
            ("evil.example", false),
            ("evil.example:7980", false), ("127.0.0.1.evil.example", false),
        ])
    func names(host: String, isServed: Bool) {
        #expect((status(AccessPolicy(), "/v1/stats", [.host: host]) == nil) == isServed)
    }

    @Test("The token's digest permits the metrics and nothing else")
    func metricsToken() {
        let policy = AccessPolicy(token: Array("abc".utf8))
        let fields: [HTTPRequest.Field: String] = [
            .authorization: "Bearer ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"
        ]

        #expect(status(policy, "/metrics", fields) == nil)
        for target in ["/v1/keys/a", "/v1/stats", "/v1/leave"] {
            #expect(status(policy, target, fields) == .unauthorized)
        }
    }

    @Test("Beside authenticated clients, a port without a token serves no keys and no controls")
    func onlyReports() {
        let policy = AccessPolicy(servesOnlyReports: true)

        for target in ["/livez", "/metrics", "/v1/cluster", "/v1/drain"] {
            #expect(status(policy, target) == nil)
        }
        for target in ["/v1/keys/a", "/v1/owners/a", "/v1/stats", "/v1/changes", "/v1/trace"] {
            #expect(status(policy, target) == .forbidden)
        }
        #expect(policy.refusal(of: HTTPRequest("PUT", "/v1/drain", [:]))?.status == .forbidden)
    }

    @Test("Probes are answered under any name")
    func probes() {
        for target in ["/livez", "/readyz"] {
            #expect(status(AccessPolicy(), target, [.host: "node-0.members:7980"]) == nil)
        }
    }

    @Test(
        "Without a token, a node may be asked by the names that it is given, and by those below a domain",
        arguments: [
            ("node-0.members:7980", true), ("Cache.Example.org", true), ("members", true),
            ("node-0.othermembers", false), ("www.cache.example.org", false),
            ("cache.example.org.evil", false),
        ])
    func hostNames(host: String, isServed: Bool) {
        let policy = AccessPolicy(hostNames: [".members", "cache.example.ORG"])

        #expect((status(policy, "/metrics", [.host: host]) == nil) == isServed)
    }
}
