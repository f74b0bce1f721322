import GridIdentity
package import GridReplication

/// A request that was received whole.
package struct HTTPRequest: Hashable, Sendable {
    /// The header fields that the server reads.
    package enum Field: String, Hashable, Sendable, CaseIterable {
        case accept = "Accept"
        case authorization = "Authorization"
        case contentLength = "Content-Length"
        case host = "Host"
        case ifMatch = "If-Match"
        case ifNoneMatch = "If-None-Match"
        case lastEventID = "Last-Event-ID"
        case traceParent = "traceparent"
    }

    package let method: String
    /// The path as it was sent: percent-encoded, without the query.
    package let path: Substring
    /// The decoded query parameters; the first of a repeated name wins, and an undecodable pair becomes a name with an empty value.
    package let parameters: [String: String]
    /// The query parameters with their values as bytes, which need not be UTF-8.
    let binaryParameters: [String: [UInt8]]
    package let fields: [Field: String]
    /// Which trace the client says the request belongs to.
    package let trace: TraceContext?
    package internal(set) var body: [UInt8]

    /// Makes a request for a target such as `/v1/keys/a%2Fb?ttl=60s`.
    package init(_ method: String, _ target: String, _ fields: [Field: String] = [:], body: [UInt8] = []) {
        self.method = method
        let parts = target.split(separator: "?", maxSplits: 1, omittingEmptySubsequences: false)
        path = parts[0]
        let query = parts.count > 1 ? parts[1] : ""
        parameters = Self.parameters(of: query, empty: "") { PercentCoding.text($0) }
        binaryParameters = Self.parameters(of: query, empty: []) { PercentCoding.bytes($0) }
        self.fields = fields
        trace = fields[.traceParent].flatMap { TraceContext($0) }
        self.body = body
    }

    /// The value of `Content-Length`; 0 if it is missing or not a number.
    var announcedByteCount: Int { fields[.contentLength].flatMap { Int($0) } ?? 0 }

    private static func parameters<Value>(
        of query: Substring, empty: Value, decoding decode: (Substring) -> Value?
    ) -> [String: Value] {
        let pairs = query.split(separator: "&").map { field -> (String, Value) in
            let parts = field.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            guard let name = PercentCoding.text(parts[0]), let value = decode(parts.last ?? "")
            else { return (String(field), empty) }
            return (name, parts.count > 1 ? value : empty)
        }
        return Dictionary(pairs) { first, _ in first }
    }
}
