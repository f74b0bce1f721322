/// The response of an S3 server, and whether the request should be retried.
struct S3Answer {
    /// Whether the request is worth repeating.
    enum Remedy: Hashable {
        case none
        /// Retry after a pause: the server is busy, or the request was damaged in transit.
        case backoff
        /// Retry with renewed credentials: the temporary ones have expired.
        case renewal
        /// Retry once: the access key is unknown or wrong, but it may just have been rotated.
        case otherKey
    }

    private static let maximumMessageLength = 300

    let status: Int
    let body: [UInt8]
    /// The S3 error code, such as `NoSuchKey`.
    let code: String?
    /// Where the bucket is, if the request has failed for going to, or being signed for, another region.
    let rightRegion: String?
    /// The status, the code and the message in one line of ASCII.
    let summary: String

    /// The summary has none of `secrets`, even if the server repeats one.
    init(status: Int, fields: [String: String], body: [UInt8], region: String, secrets: [String]) {
        let error = status < 300 ? nil : XMLLeaves(body)
        self.status = status
        self.body = body
        code = error?["Error/Code"]
        let named = (fields["x-amz-bucket-region"] ?? error?["Error/Region"]).flatMap {
            ServiceEndpoint.isRegion($0) ? $0 : nil
        }
        rightRegion = (301...308).contains(status) || status == 400 && named != region ? named : nil
        let words = ["HTTP \(status)", code, error?["Error/Message"]].compactMap { $0 }.joined(
            separator: ", ")
        let plain = secrets.reduce(words) { $0.replacing($1, with: "***") }.unicodeScalars
            .prefix(Self.maximumMessageLength).filter { (0x20...0x7E).contains($0.value) }
        summary = String(String.UnicodeScalarView(plain))
    }

    var remedy: Remedy {
        switch code {
        case "ExpiredToken", "ExpiredTokenException", "TokenRefreshRequired", "InvalidToken",
            "InvalidTokenId":
            .renewal
        case "InvalidAccessKeyId", "SignatureDoesNotMatch": .otherKey
        case "SlowDown", "RequestTimeout", "BadDigest", "IncompleteBody", "OperationAborted": .backoff
        default: [408, 429, 500, 502, 503, 504].contains(status) ? .backoff : .none
        }
    }
}
