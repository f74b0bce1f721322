private import GridIdentity
package import GridSnapshotFormat

/// Objects in a bucket of S3, or of a server that speaks its protocol.
///
/// Every failure of a call is `.unavailable`, and an object counts as missing only when S3 itself says so.
package struct S3Store: ObjectStore {
    private static let maximumPageCount = 100_000

    package let description: String

    private let prefix: String
    private let client: S3Client

    /// Makes a store without contacting a server; `environment` defaults to the variables of this process.
    ///
    /// - Throws: ``SnapshotError`` if the endpoint, the region, the CA certificates or the credentials are unusable.
    package init(bucket: String, prefix: String, _ access: BucketAccess, environment: [String: String]? = nil)
        throws(SnapshotError)
    {
        description = "s3://\(bucket)/\(prefix)"
        self.prefix = prefix
        client = try S3Client(
            of: bucket, named: description, access,
            AWSEnvironment(environment ?? AWSEnvironment.processVariables))
    }

    /// The URL of the bucket, without a trailing slash.
    var url: String { client.url }

    package func write(_ bytes: [UInt8], to name: String) throws(SnapshotError) {
        let fields = ["Content-Type: application/octet-stream", BodyChecksum(of: bytes)?.field].compactMap {
            $0
        }
        let answer = try client.send(
            S3Client.Request(method: "PUT", target: path(of: name), fields: fields, body: bytes))
        guard answer.status == 200 else { throw refusal(answer, to: "write \(name)") }
    }

    package func read(_ name: String, in range: Range<Int>?) throws(SnapshotError) -> [UInt8]? {
        let fields = range.map { ["Range: bytes=\($0.lowerBound)-\($0.upperBound - 1)"] } ?? []
        let answer = try client.send(S3Client.Request(method: "GET", target: path(of: name), fields: fields))
        switch answer.status {
        case 200: return range.map { Array(answer.body[$0.clamped(to: answer.body.indices)]) } ?? answer.body
        case 206: return answer.body
        case 416: return []
        default:
            guard try isMissing(name, after: answer) else { throw refusal(answer, to: "read \(name)") }
            return nil
        }
    }

    package func list(_ folder: String) throws(SnapshotError) -> [ListedObject] {
        var (objects, token, start) = ([ListedObject](), String?.none, prefix + folder)
        for _ in 0..<Self.maximumPageCount {
            // The signature needs the parameters in the order of their names.
            let query =
                (token.map { "continuation-token=\(Self.encoded($0))&" } ?? "")
                + "list-type=2&prefix=\(Self.encoded(start))"
            let answer = try client.send(S3Client.Request(method: "GET", target: "/?" + query))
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
        let answer = try client.send(S3Client.Request(method: "DELETE", target: path(of: name)))
        if [200, 204].contains(answer.status) { return }
        guard try isMissing(name, after: answer) else { throw refusal(answer, to: "remove \(name)") }
    }

    /// A 404 without S3's code may come from a proxy that has lost its server, so a listing has to confirm it.
    private func isMissing(_ name: String, after answer: S3Answer) throws(SnapshotError) -> Bool {
        guard answer.status == 404 else { return false }
        if let code = answer.code { return code == "NoSuchKey" }
        let start = name.lastIndex(of: "/").map(name.index(after:)) ?? name.startIndex
        return try !list(String(name[..<start])).contains { $0.name == name[start...] }
    }

    private func path(of name: String) -> String {
        (prefix + name).split(separator: "/").map { "/" + Self.encoded($0) }.joined()
    }

    private static func encoded(_ text: some StringProtocol) -> String { PercentCoding.segment(text.utf8) }

    private func refusal(_ answer: S3Answer, to action: String) -> SnapshotError {
        let advice =
            answer.rightRegion.map {
                "; the bucket is in \($0): set snapshot.region, and any snapshot.endpoint, to that region"
            } ?? (answer.status == 301 ? "; check snapshot.region and snapshot.endpoint" : "")
        return SnapshotError(
            .unavailable, "cannot \(action) in \(self): \(answer.summary)\(advice)",
            isTransient: [.backoff, .renewal].contains(answer.remedy))
    }
}
