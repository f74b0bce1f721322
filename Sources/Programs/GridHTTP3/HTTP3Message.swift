/// A request of an HTTP/3 client.
package struct HTTP3Request: Hashable, Sendable {
    package let method: String
    /// The path with the query, as it was sent.
    package let target: String
    /// The header fields by lower-case name; the `:authority` pseudo-header appears as `host`.
    package let fields: [String: String]
    package let body: [UInt8]
    /// Whether the body exceeds the limit, in which case it is omitted.
    package let isTooLong: Bool

    /// Parses header fields given as alternating null-terminated names and values.
    init(fields bytes: [UInt8], body: [UInt8] = [], isTooLong: Bool = false) {
        let words = bytes.split(separator: 0, omittingEmptySubsequences: false)
            .map { String(decoding: $0, as: UTF8.self) }
        var fields: [String: String] = [:]
        for index in stride(from: 0, to: words.count - 1, by: 2) { fields[words[index]] = words[index + 1] }
        method = fields.removeValue(forKey: ":method") ?? ""
        target = fields.removeValue(forKey: ":path") ?? ""
        if let host = fields.removeValue(forKey: ":authority") { fields["host"] = host }
        self.fields = fields
        self.body = body
        self.isTooLong = isTooLong
    }
}

/// A response to an HTTP/3 request.
package struct HTTP3Response: Sendable {
    package let status: Int
    package let fields: [(name: String, value: String)]
    package let body: [UInt8]

    package init(status: Int, fields: [(name: String, value: String)] = [], body: [UInt8] = []) {
        self.status = status
        self.fields = fields
        self.body = body
    }

    /// The response when the server is at its limit of requests or memory.
    static let refusalOfLoad = HTTP3Response(
        status: 503, body: Array("the server is overloaded; try again\n".utf8))

    /// The header as alternating null-terminated names and values; names are in lower case (RFC 9114, section 4.2).
    var fieldBytes: [UInt8] {
        var bytes = Array(":status\0\(status)\0".utf8)
        for field in fields { bytes += "\(field.name.lowercased())\0\(field.value)\0".utf8 }
        return bytes
    }
}
