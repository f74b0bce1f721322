import GridSnapshotFormat

/// Where the requests for a bucket go, and the region that they are signed for.
struct BucketLocation: Hashable, Sendable {
    private(set) var region: String

    private let bucket: String
    /// A custom endpoint; `nil` for Amazon's endpoint in `region`.
    private let endpoint: ServiceEndpoint?
    private let usesPathStyle: Bool

    /// - Throws: ``SnapshotError`` if the endpoint or the region is invalid.
    init(of bucket: String, _ access: BucketAccess, _ environment: AWSEnvironment) throws(SnapshotError) {
        region = access.region.isEmpty ? environment.region : access.region
        guard ServiceEndpoint.isRegion(region) else {
            throw SnapshotError(.refused, "the S3 region must be a name such as eu-west-1")
        }
        let given =
            access.endpoint.isEmpty
            ? environment.endpoint(of: "s3") : access.endpoint
        endpoint = try given.map { (text) throws(SnapshotError) in
            try ServiceEndpoint(text, named: "the S3 endpoint")
        }
        // A wildcard certificate covers only one label, so a bucket name with dots needs the path style.
        usesPathStyle = access.usesPathStyle ?? (given != nil || bucket.contains("."))
        self.bucket = bucket
    }

    /// The URL of the bucket, without a trailing slash.
    var url: String {
        let endpoint = endpoint ?? ServiceEndpoint(of: "s3", in: region)
        return usesPathStyle ? "\(endpoint.url)/\(bucket)" : "\(endpoint.scheme)\(bucket).\(endpoint.rest)"
    }

    /// The same bucket in the region that a server has named; a custom endpoint is kept.
    func moved(to region: String) -> BucketLocation {
        precondition(ServiceEndpoint.isRegion(region), "'\(region)' is no region")
        var moved = self
        moved.region = region
        return moved
    }
}
