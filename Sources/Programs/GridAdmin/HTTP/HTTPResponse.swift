package import GridDocument

/// A response to an HTTP request.
package struct HTTPResponse: Hashable, Sendable {
    /// The status codes that are used here (RFC 9110, section 15).
    package enum Status: Int, Hashable, Sendable, CaseIterable {
        case ok = 200
        case noContent = 204
        case notModified = 304
        case badRequest = 400
        case unauthorized = 401
        case forbidden = 403
        case notFound = 404
        case methodNotAllowed = 405
        case conflict = 409
        case preconditionFailed = 412
        case contentTooLarge = 413
        case serviceUnavailable = 503
        case gatewayTimeout = 504
        case insufficientStorage = 507
    }

    /// One line of the header.
    package struct Field: Hashable, Sendable {
        package let name: String
        package let value: String
    }

    package let status: Status
    package private(set) var fields: [Field]
    package let body: [UInt8]
    /// A streamed body, which is sent instead of `body`.
    package internal(set) var stream: HTTPStream?

    package init(_ status: Status, contentType: String? = nil, body: [UInt8] = []) {
        self.status = status
        self.body = body
        // Responses go stale at once and are meant for one client, so they must not be cached.
        fields = [
            Field(name: "Cache-Control", value: "no-store"),
            Field(name: "X-Content-Type-Options", value: "nosniff"),
        ]
        if let contentType { fields.append(Field(name: "Content-Type", value: contentType)) }
    }

    /// A line of text for a person.
    package static func text(_ status: Status, _ line: String) -> HTTPResponse {
        HTTPResponse(status, contentType: "text/plain; charset=utf-8", body: Array("\(line)\n".utf8))
    }

    static func tooLarge(maximumByteCount: Int) -> HTTPResponse {
        .text(.contentTooLarge, "the value exceeds the limit of \(maximumByteCount) bytes")
    }

    package static func json(_ document: DocumentValue) -> HTTPResponse {
        HTTPResponse(.ok, contentType: "application/json", body: Array(document.jsonText.utf8))
    }

    /// The response with another line in its header.
    package func with(_ name: String, _ value: String) -> HTTPResponse {
        var copy = self
        copy.fields.append(Field(name: name, value: value))
        return copy
    }

    /// The value of a field of the header.
    package subscript(name: String) -> String? { fields.first { $0.name == name }?.value }
}
