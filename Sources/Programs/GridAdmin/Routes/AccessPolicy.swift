/// Who may ask what at the HTTP port.
package struct AccessPolicy: Sendable {
    /// What probes ask, which have no token, and the page that asks people for theirs; neither tells anything about entries.
    static let openPaths: Set<Substring> = ["/", "/livez", "/readyz"]

    /// What clients have to show; `nil` when everybody may ask everything.
    private let token: [UInt8]?
    /// Names of this node, and domains of which every name may be one, with a dot in front.
    private let hostNames: [String]

    /// Without a token, the port may be asked under `hostNames`, besides addresses and names that nobody can buy.
    ///
    /// - Precondition: the token is not empty.
    package init(token: [UInt8]? = nil, hostNames: [String] = []) {
        precondition(token.map { !$0.isEmpty } ?? true, "an empty token protects nothing")
        self.token = token
        self.hostNames = hostNames.map { $0.lowercased() }
    }

    /// What the client is told instead of an answer; `nil` when it may have one.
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

    /// Without a token the port trusts whoever reaches it, but not the web pages that their browsers show.
    ///
    /// A page can have its own name resolved to this machine, and then ask here as if it were at home; the name that the
    /// browser sends gives it away. Addresses, names without a dot and those of clusters cannot be
    /// bought.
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

    /// Compares in a time that does not tell how many bytes are right.
    private static func areEqual(_ left: [UInt8], _ right: [UInt8]) -> Bool {
        guard left.count == right.count else { return false }
        return zip(left, right).reduce(0) { $0 | ($1.0 ^ $1.1) } == 0
    }
}
