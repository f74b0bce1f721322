import GridCommandLine
import GridHTTPClient
import GridIdentity

/// Where a server of the Redis protocol listens, and how to log in there.
struct RedisEndpoint: Equatable {
    /// Without the brackets of an IPv6 address.
    var host: String
    var port: UInt16
    var user: [UInt8]?
    var password: [UInt8]?
    var encryption: ServerConnection.Encryption?
    /// For a node of a cluster, the address from the URL, whose host the node's certificate may name instead of its own.
    var clusterAddress: String?
    /// The number behind the slash of a URL.
    private(set) var database: UInt64?

    /// `HOST:PORT`, which never shows the password.
    var address: String { (host.contains(":") ? "[\(host)]" : host) + ":\(port)" }

    /// Reads `redis://[[USER]:PASSWORD@]HOST[:PORT][/DATABASE]`, or the same with `rediss`, `valkey` or `valkeys`.
    ///
    /// A lone word before the `@` is the password, as for `redis-cli`. No message quotes the URL.
    init(url: String, of role: String) throws(CommandProblem) {
        let form = CommandProblem.misuse(
            "\(role) must have the form redis://[USER:PASSWORD@]HOST[:PORT][/DATABASE], or rediss:// for TLS")
        guard let mark = url.firstRange(of: "://"), case let scheme = url[..<mark.lowerBound].lowercased(),
            ["redis", "rediss", "valkey", "valkeys"].contains(scheme)
        else { throw form }
        let at = url.lastIndex(of: "@").flatMap { $0 >= mark.upperBound ? $0 : nil }
        let rest = url[(at.map(url.index(after:)) ?? mark.upperBound)...]
        let place = rest.prefix { $0 != "/" }
        guard let (host, port) = Self.hostAndPort(place) else { throw form }
        (self.host, self.port) = (host, port)
        if case let path = rest.dropFirst(place.count + 1), !path.isEmpty {
            guard let number = UInt64(path) else { throw form }
            database = number
        }
        if ["rediss", "valkeys"].contains(scheme) {
            encryption = .init(authorities: nil, certificate: nil, key: nil)
        }
        guard let at else { return }
        let words = url[mark.upperBound..<at].split(
            separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
        let decoded = words.compactMap { PercentCoding.bytes($0) }
        guard decoded.count == words.count else {
            throw .misuse("write a % in the user or password of \(role) as %25")
        }
        user = decoded.count == 2 && !decoded[0].isEmpty ? decoded[0] : nil
        password = decoded.last.flatMap { $0.isEmpty ? nil : $0 }
    }

    private static func hostAndPort(_ place: Substring) -> (String, UInt16)? {
        let isBracketed = place.hasPrefix("[") && place.contains("]")
        let host = isBracketed ? place.dropFirst().prefix { $0 != "]" } : place.prefix { $0 != ":" }
        let rest = place.dropFirst(host.count + (isBracketed ? 2 : 0))
        guard isHost(host),
            let port = rest.isEmpty ? 6379 : rest.first == ":" ? UInt16(rest.dropFirst()) : nil
        else { return nil }
        return (String(host), port)
    }

    /// Whether the text can be a name or an IP address, and nothing else in a URL.
    static func isHost(_ text: some StringProtocol) -> Bool {
        !text.isEmpty && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || ".-_:".contains($0)) }
    }

    /// Whether both are plainly the same server.
    func coincides(with other: RedisEndpoint) -> Bool {
        let loopback = ["localhost", "127.0.0.1", "::1"]
        return port == other.port && (host == other.host || [host, other.host].allSatisfy(loopback.contains))
    }
}
