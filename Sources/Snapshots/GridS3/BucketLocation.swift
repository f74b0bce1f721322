import GridSnapshotFormat

/// Where the requests for a bucket go, and the region that they are signed for.
struct BucketLocation: Hashable, Sendable {
    private(set) var region: String

    private let bucket: String
    /// `nil` for Amazon's in the region.
    private let endpoint: ServiceEndpoint?
    private let usesPathStyle: Bool

    /// - Throws: what is wrong with the endpoint or the region.
    init(of bucket: String, _ access: BucketAccess, _ environment: AWSEnvironment) throws(SnapshotError) {
        region = access.region.isEmpty ? environment.region : access.region
        guard ServiceEndpoint.isRegion(region) else {
            throw SnapshotError(.refused, "the S3 region must be a name such as eu-west-1")
        }
        let given =
            access.endpoint.isEmpty
            ? environment["AWS_ENDPOINT_URL_S3"] ?? environment["AWS_ENDPOINT_URL"] : access.endpoint
        endpoint = try given.map { (text) throws(SnapshotError) in
            try ServiceEndpoint(text, named: "the S3 endpoint")
        }
        // A certificate covers one label in front of the server's name.
        usesPathStyle = access.usesPathStyle ?? (given != nil || bucket.contains("."))
        self.bucket = bucket
    }

    /// Without a slash at its end.
    var url: String {
        let endpoint = endpoint ?? ServiceEndpoint(of: "s3", in: region)
        return usesPathStyle ? "\(endpoint.url)/\(bucket)" : "\(endpoint.scheme)\(bucket).\(endpoint.rest)"
    }

    /// The same bucket in the region that a server has named; an endpoint that was given stays.
    func moved(to region: String) -> BucketLocation {
        precondition(ServiceEndpoint.isRegion(region), "'\(region)' is no region")
        var moved = self
        moved.region = region
        return moved
    }
}
