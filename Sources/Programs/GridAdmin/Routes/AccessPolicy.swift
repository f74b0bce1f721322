/// Decides which requests the HTTP port accepts.
package struct AccessPolicy: Sendable {
    /// The paths that need no token: the probes, and the dashboard page that prompts for the token; none of them reveals entries.
    static let openPaths: Set<Substring> = ["/", "/livez", "/readyz"]

    /// The bearer token that clients must send; `nil` when no token is required.
    private let token: [UInt8]?
    /// The allowed host names; one with a leading dot allows every name in that domain.
    private let hostNames: [String]

    /// Creates a policy; without a token, `Host` must be an IP address, a name that cannot be publicly registered, or in `hostNames`.
    ///
    /// - Precondition: the token is not empty.
    package init(token: [UInt8]? = nil, hostNames: [String] = []) {
        precondition(token.map { !$0.isEmpty } ?? true, "an empty token protects nothing")
        self.token = token
        self.hostNames = hostNames.map { $0.lowercased() }
    }

    /// The error response for a request that is not allowed; `nil` if it is allowed.
    func refusal(of request: HTTPRequest) -> HTTPResponse? {
        guard !Self.openPaths.contains(request.path) else { return nil }
        guard let token else { return refusalOfForeignName(request) }
        let shown = request.fields[.authorization].map { Array($0.utf8) } ?? []
        guard Self.areEqual(shown, Array("Bearer ".utf8) + token) else {
            return .text(
                .unauthorized, "send the token from http.token_file as 'Authorization: Bearer TOKEN'"
            )
            .with("WWW-Authenticate", "Bearer")
        }
        return nil
    }

    /// Guards against DNS rebinding when no token is set.
    ///
    /// A web page can make its own domain resolve to this machine, and the browser then treats the port as the page's origin. The
    /// `Host` header reveals that. IP addresses, names without a dot and cluster-internal names are allowed, since an attacker
    /// cannot register them.
    private func refusalOfForeignName(_ request: HTTPRequest) -> HTTPResponse? {
        let host = request.fields[.host] ?? ""
        let name = host.hasPrefix("[") ? "" : host.prefix { $0 != ":" }.lowercased()
        let isAddress = name.allSatisfy { $0.isNumber || $0 == "." }
        let isLocal = !name.contains(".") || [".local", ".internal", ".svc"].contains(where: name.hasSuffix)
        let isPermitted = hostNames.contains { $0.hasPrefix(".") ? name.hasSuffix($0) : name == $0 }
        guard !isAddress, !isLocal, !isPermitted else { return nil }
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
