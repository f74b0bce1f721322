import GridSnapshotFormat

/// The URL of an AWS service, or of a server that stands in for it.
struct ServiceEndpoint: Hashable, Sendable {
    /// The scheme, including `://`.
    let scheme: String
    /// The host, the port and the path, without a slash at the end.
    let rest: String

    /// Amazon's endpoint for `service` in `region`.
    init(of service: String, in region: String) {
        scheme = "https://"
        rest = "\(service).\(region).amazonaws.com" + (region.hasPrefix("cn-") ? ".cn" : "")
    }

    /// Parses a URL; an error calls it `name` and does not quote `text`, which may hold a password.
    init(_ text: String, named name: String) throws(SnapshotError) {
        var text = text
        while text.hasSuffix("/") { text.removeLast() }
        guard let scheme = ["http://", "https://"].first(where: text.hasPrefix), text.isVisibleASCII,
            !text.contains(where: "@?#".contains)
        else {
            throw SnapshotError(
                .refused,
                "\(name) must be a URL such as https://s3.example.com, without credentials or a query")
        }
        self.scheme = scheme
        rest = String(text.dropFirst(scheme.count))
    }

    var url: String { scheme + rest }

    /// Whether `text` can be part of a host name and of a signature.
    static func isRegion(_ text: String) -> Bool {
        !text.isEmpty && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-_.".contains($0)) }
    }
}

extension String {
    /// Whether it can be put into a URL or a header as it is.
    var isVisibleASCII: Bool { utf8.allSatisfy { 0x21 <= $0 && $0 <= 0x7E } }
}
