private import GridTLS

/// Decides which requests the HTTP port accepts.
package struct AccessPolicy: Sendable {
    /// The paths that need no token: the probes, and the dashboard page that prompts for the token; none of them reveals entries.
    static let openPaths: Set<Substring> = ["/", "/livez", "/readyz"]

    /// The paths whose `GET` reveals no key and no value.
    private static let reportPaths: Set<Substring> = [
        "/metrics", "/v1/cluster", "/v1/drain", "/v1/load", "/v1/log-level", "/v1/ring", "/v1/safe-to-stop",
        SnapshotRoute.path,
    ]

    /// The values of `Authorization` for everything and for the metrics alone; `nil` when no token is required.
    private let credentials: (full: [UInt8], metrics: [UInt8])?
    /// The allowed host names; one with a leading dot allows every name in that domain.
    private let hostNames: [String]
    private let servesOnlyReports: Bool

    /// Creates a policy; without a token, `Host` must be an IP address, a name without a dot, or in `hostNames`.
    ///
    /// The token's SHA-256, in hexadecimal, permits only `/metrics`. `servesOnlyReports` applies if there is no token.
    ///
    /// - Precondition: the token is not empty.
    package init(token: [UInt8]? = nil, hostNames: [String] = [], servesOnlyReports: Bool = false) {
        precondition(token.map { !$0.isEmpty } ?? true, "an empty token protects nothing")
        let scheme = Array("Bearer ".utf8)
        credentials = token.map { (scheme + $0, scheme + SecureDigest(of: $0).hexadecimal.utf8) }
        self.hostNames = hostNames.map { $0.lowercased() }
        self.servesOnlyReports = servesOnlyReports
    }

    /// The error response for a request that is not allowed; `nil` if it is allowed.
    func refusal(of request: HTTPRequest) -> HTTPResponse? {
        guard !Self.openPaths.contains(request.path) else { return nil }
        guard let credentials else { return refusalOfForeignName(request) ?? refusalBeyondReports(request) }
        let shown = request.fields[.authorization].map { Array($0.utf8) } ?? []
        guard
            Self.areEqual(shown, credentials.full)
                || request.path == "/metrics" && Self.areEqual(shown, credentials.metrics)
        else {
            return .text(
                .unauthorized, "send the token from http.token_file as 'Authorization: Bearer TOKEN'"
            )
            .with("WWW-Authenticate", "Bearer")
        }
        return nil
    }

    private func refusalBeyondReports(_ request: HTTPRequest) -> HTTPResponse? {
        let isReport = ["GET", "HEAD"].contains(request.method) && Self.reportPaths.contains(request.path)
        guard servesOnlyReports, !isReport else { return nil }
        return .text(
            .forbidden,
            "Redis clients of this node have to authenticate, so keys and controls need a token here too; set http.token_file"
        )
    }

    /// Guards against DNS rebinding when no token is set.
    ///
    /// A web page can make its own domain resolve to this machine, and the browser then treats the port as the page's origin. The
    /// `Host` header reveals that. IP addresses and names without a dot are allowed, since an attacker cannot register them.
    private func refusalOfForeignName(_ request: HTTPRequest) -> HTTPResponse? {
        let host = request.fields[.host] ?? ""
        let name = host.hasPrefix("[") ? "" : host.prefix { $0 != ":" }.lowercased()
        let isAddress = name.allSatisfy { $0.isNumber || $0 == "." }
        let isPermitted = hostNames.contains { $0.hasPrefix(".") ? name.hasSuffix($0) : name == $0 }
        guard !isAddress, name.contains("."), !isPermitted else { return nil }
        return .text(
            .forbidden,
            "host name '\(name)' is not allowed; use the node's IP address, add the name to "
                + "http.host_names, or set http.token_file, which allows any name"
        )
    }

    /// Compares in constant time, so that the timing does not reveal how many bytes match.
    private static func areEqual(_ left: [UInt8], _ right: [UInt8]) -> Bool {
        guard left.count == right.count else { return false }
        return zip(left, right).reduce(0) { $0 | ($1.0 ^ $1.1) } == 0
    }
}
