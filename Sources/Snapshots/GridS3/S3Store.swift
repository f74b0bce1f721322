private import GridHTTPClient
private import GridIdentity
package import GridSnapshot

#if canImport(Glibc)
    import Glibc
#else
    import Darwin
#endif

/// Objects in a bucket of S3, or of a server that speaks its protocol.
///
/// A request that gets no answer, or one that asks for patience, is repeated; all of them are idempotent.
package struct S3Store: ObjectStore {
    private static let variables = [
        "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN", "AWS_PROFILE",
        "AWS_SHARED_CREDENTIALS_FILE",
        "AWS_REGION", "AWS_DEFAULT_REGION", "AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL", "HOME",
    ]
    private static let maximumAttemptCount = 7
    /// After how long a request is not repeated any more.
    private static let patience = Duration.seconds(10)
    private static let maximumAnswerByteCount = 1 << 30 + 16 << 20
    private static let maximumPageCount = 100_000

    package let description: String
    /// Of the bucket, without a slash at its end.
    let url: String

    private let prefix: String
    private let region: String
    private let credentialsFile: String
    private let environment: [String: String]

    /// What the process has of the variables that matter here; an empty one counts as unset.
    package static var processEnvironment: [String: String] {
        variables.reduce(into: [:]) { found, name in
            // The text is copied at once.
            if let text = unsafe getenv(name).map({ unsafe String(cString: $0) }), !text.isEmpty {
                found[name] = text
            }
        }
    }

    /// Asks nobody yet.
    ///
    /// - Throws: what is wrong with the endpoint, the region or the credentials.
    package init(
        bucket: String, prefix: String, _ access: BucketAccess,
        environment: [String: String] = processEnvironment
    ) throws(SnapshotError) {
        region =
            !access.region.isEmpty
            ? access.region : environment["AWS_REGION"] ?? environment["AWS_DEFAULT_REGION"] ?? "us-east-1"
        guard region.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || "-_.".contains($0)) }) else {
            throw SnapshotError(.refused, "the S3 region must be a name such as eu-west-1")
        }
        let given =
            !access.endpoint.isEmpty
            ? access.endpoint : environment["AWS_ENDPOINT_URL_S3"] ?? environment["AWS_ENDPOINT_URL"]
        var endpoint = given ?? "https://s3.\(region).amazonaws.com"
        while endpoint.hasSuffix("/") { endpoint.removeLast() }
        guard let scheme = ["http://", "https://"].first(where: endpoint.hasPrefix),
            endpoint.utf8.allSatisfy({ 0x21 <= $0 && $0 <= 0x7E }), !endpoint.contains(where: "@?#".contains)
        else {
            throw SnapshotError(
                .refused,
                "the S3 endpoint must be a URL such as https://s3.example.com, without credentials or a query"
            )
        }
        // A certificate covers one label in front of the server's name.
        let usesPath = access.usesPathStyle ?? (given != nil || bucket.contains("."))
        url = usesPath ? "\(endpoint)/\(bucket)" : "\(scheme)\(bucket).\(endpoint.dropFirst(scheme.count))"
        description = "s3://\(bucket)/\(prefix)"
        self.prefix = prefix
        self.environment = environment
        credentialsFile = access.credentialsFile
        _ = try S3Credentials(file: credentialsFile, environment: environment)
    }

    package func write(_ bytes: [UInt8], to name: String) throws(SnapshotError) {
        let answer = try send(
            "PUT", path(of: name), fields: ["Content-Type: application/octet-stream"], body: bytes)
        guard answer.status == 200 else { throw refusal(answer, to: "write \(name)") }
    }

    package func read(_ name: String, in range: Range<Int>?) throws(SnapshotError) -> [UInt8]? {
        let answer = try send(
            "GET", path(of: name),
            fields: range.map { ["Range: bytes=\($0.lowerBound)-\($0.upperBound - 1)"] } ?? [])
        switch answer.status {
        case 200: return range.map { Array(answer.body[$0.clamped(to: answer.body.indices)]) } ?? answer.body
        case 206: return answer.body
        case 416: return []
        case 404 where XMLLeaves(answer.body)?["Error/Code"] != "NoSuchBucket": return nil
        default: throw refusal(answer, to: "read \(name)")
        }
    }

    package func list(_ folder: String) throws(SnapshotError) -> [ListedObject] {
        var (objects, token, start) = ([ListedObject](), String?.none, prefix + folder)
        for _ in 0..<Self.maximumPageCount {
            // The signature needs the parameters in the order of their names.
            let query =
                (token.map { "continuation-token=\(Self.encoded($0))&" } ?? "")
                + "list-type=2&prefix=\(Self.encoded(start))"
            let answer = try send("GET", "/?" + query)
            guard answer.status == 200 else { throw refusal(answer, to: "list \(folder)") }
            guard let page = XMLLeaves(answer.body), page["ListBucketResult"] != nil else { break }
            let (keys, sizes) = (
                page.texts(at: "ListBucketResult/Contents/Key"),
                page.texts(at: "ListBucketResult/Contents/Size").compactMap { Int($0) }
            )
            guard keys.count == sizes.count else { break }
            for (key, size) in zip(keys, sizes) where key.utf8.starts(with: start.utf8) {
                let name = String(decoding: key.utf8.dropFirst(start.utf8.count), as: UTF8.self)
                if !name.isEmpty, !name.contains("/") {
                    objects.append(ListedObject(name: name, byteCount: size))
                }
            }
            guard page["ListBucketResult/IsTruncated"] == "true" else { return objects }
            guard let next = page["ListBucketResult/NextContinuationToken"], next != token else { break }
            token = next
        }
        throw SnapshotError(
            .unavailable,
            "cannot list \(folder) in \(self): the answer of \(url) is not that of ListObjectsV2")
    }

    package func remove(_ name: String) throws(SnapshotError) {
        let answer = try send("DELETE", path(of: name))
        guard [200, 204, 404].contains(answer.status) else { throw refusal(answer, to: "remove \(name)") }
    }

    private func path(of name: String) -> String {
        (prefix + name).split(separator: "/").map { "/" + Self.encoded($0) }.joined()
    }

    private static func encoded(_ text: some StringProtocol) -> String { PercentCoding.segment(text.utf8) }

    private func send(_ method: String, _ target: String, fields: [String] = [], body: [UInt8]? = nil)
        throws(SnapshotError) -> (status: Int, body: [UInt8])
    {
        // They are read each time, because temporary ones are renewed in their file.
        let credentials = try S3Credentials(file: credentialsFile, environment: environment)
        let signed =
            ["x-amz-content-sha256: UNSIGNED-PAYLOAD"]
            + (credentials.token.map { ["x-amz-security-token: \($0)"] } ?? [])
        var call = HTTPCall(method, url + target, fields: fields + signed, body: body)
        (call.timeout, call.silence) = (.zero, Self.patience)
        call.signer = HTTPCall.Signer(
            service: "s3", region: region, keyID: credentials.keyID, secret: credentials.secret)
        let end = ContinuousClock.now + Self.patience
        var attemptCount = 0
        while true {
            attemptCount += 1
            var received: [UInt8] = []
            let result = Result { () throws(HTTPCall.Failure) in
                try call.answer { bytes in
                    received += bytes
                    return received.count <= Self.maximumAnswerByteCount
                }.status
            }
            let isLast = attemptCount == Self.maximumAttemptCount || ContinuousClock.now >= end
            switch result {
            case .success(let status):
                if isLast || !Self.isTransient(status, received) { return (status, received) }
            case .failure(let failure):
                if isLast {
                    throw SnapshotError(
                        .unavailable, "cannot reach \(self) at \(url): \(Self.withoutTime(failure.details))")
                }
            }
            usleep(UInt32.random(in: 15_000...30_000) << attemptCount)
        }
    }

    private static func isTransient(_ status: Int, _ body: [UInt8]) -> Bool {
        [408, 429, 500, 502, 503, 504].contains(status)
            || status == 400 && XMLLeaves(body)?["Error/Code"] == "RequestTimeout"
    }

    /// The same failure is to have the same text each time, so that it is logged once.
    private static func withoutTime(_ details: String) -> String {
        guard let start = details.firstRange(of: " after "),
            let end = details[start.upperBound...].firstRange(of: " ms")
        else { return details }
        return String(details[..<start.lowerBound] + details[end.upperBound...])
    }

    private func refusal(_ answer: (status: Int, body: [UInt8]), to action: String) -> SnapshotError {
        let error = XMLLeaves(answer.body)
        let words = ["HTTP \(answer.status)", error?["Error/Code"], error?["Error/Message"]].compactMap { $0 }
            .joined(separator: ", ")
        let plain = words.unicodeScalars.prefix(300).filter { (0x20...0x7E).contains($0.value) }
        return SnapshotError(
            .unavailable, "cannot \(action) in \(self): \(String(String.UnicodeScalarView(plain)))")
    }
}
