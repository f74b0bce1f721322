internal import GridFolder
internal import GridSnapshot
package import GridSnapshotFormat

/// Where and when a cluster saves its entries, so that it starts warm after all members have stopped.
///
///     options.snapshots.url = "file:///var/lib/app/cache"
///
/// All members that own slots need the same ``url``, and must all reach the same folder or bucket. See <doc:Snapshots>.
public struct SnapshotOptions: Hashable, Sendable {
    /// What makes `s3://` URLs work; the product `GridCacheS3` provides `.s3`.
    public struct BucketClient: Hashable, Sendable {
        package typealias Opener =
            @Sendable (_ bucket: String, _ prefix: String, BucketAccess) throws(SnapshotError) ->
            any ObjectStore

        private let name: String
        fileprivate let open: Opener

        package init(name: String, open: @escaping Opener) {
            self.name = name
            self.open = open
        }

        /// Whether both are the same client.
        public static func == (left: BucketClient, right: BucketClient) -> Bool { left.name == right.name }

        /// Hashes which client it is.
        public func hash(into hasher: inout Hasher) { hasher.combine(name) }
    }

    /// `file:///folder` or `s3://bucket/prefix`; empty for no snapshots.
    public var url = ""
    /// How often a snapshot is saved while the cluster serves, at least a second; `nil` for never.
    public var interval: Duration? = .seconds(300)
    /// How old a snapshot may be that is restored after a crash; deletions since then are lost.
    public var maximumAge = Duration.seconds(900)
    /// How many snapshots are kept: 1 to 1,000.
    public var keptCount = 2
    /// How many further snapshots are held because no later one has their entries, as after a cold start: 1 to 1,000.
    public var maximumHeldCount = 4
    /// How fast each member writes while it serves: at least 1 MiB/s, or 0 for no limit.
    public var bytesPerSecond = 64 << 20
    /// How long members that stop together may take to save.
    public var shutdownTimeout = Duration.seconds(60)
    /// The snapshots of another cluster, which a new cluster starts from if it has none at ``url``; they are never changed.
    public var sourceURL = ""
    /// The ID of the snapshot to restore from ``sourceURL``; empty for the latest.
    public var sourceID = ""

    /// Needed for an `s3://` URL.
    public var bucketClient: BucketClient?
    /// The URL of the S3 server; empty for `AWS_ENDPOINT_URL`, or else Amazon's.
    public var endpoint = ""
    /// Empty for `AWS_REGION`, the region in `~/.aws/config`, or else `us-east-1`.
    public var region = ""
    /// Whether the bucket is named in the path; `nil` does that for any endpoint but Amazon's.
    public var usesPathStyle: Bool?
    /// A file like `~/.aws/credentials`; empty for the sources in <doc:Snapshots>.
    public var credentialsFile = ""
    /// The CA certificates, in PEM, that verify the S3 server; empty for `AWS_CA_BUNDLE`, or else the system's.
    public var authoritiesFile = ""

    /// Makes the options of a member without snapshots.
    public init() {}

    /// `nil` when there are no snapshots.
    ///
    /// - Throws: ``GridCacheError/invalidOptions(_:)`` with every problem.
    func configuration() throws(GridCacheError) -> SnapshotConfiguration? {
        var problems = limitProblems
        var configuration = SnapshotConfiguration()
        configuration.store = store(at: url, named: "url", &problems)
        configuration.source = store(at: sourceURL, named: "sourceURL", &problems)
        configuration.sourceID = SnapshotID(sourceID)
        if !sourceID.isEmpty, configuration.sourceID == nil || sourceURL.isEmpty {
            problems.append(
                "sourceID takes the 16 hexadecimal digits of a snapshot at sourceURL, not '\(sourceID)'")
        }
        guard problems.isEmpty else { throw .invalidOptions(problems.map { "snapshots: " + $0 }) }
        (configuration.interval, configuration.maximumAge) = (interval, maximumAge)
        (configuration.keptCount, configuration.maximumHeldCount) = (keptCount, maximumHeldCount)
        configuration.bytesPerSecond = bytesPerSecond == 0 ? .max : bytesPerSecond
        configuration.shutdownTimeout = shutdownTimeout
        return url.isEmpty && sourceURL.isEmpty ? nil : configuration
    }

    private var limitProblems: [String] {
        let (second, year) = (Duration.seconds(1), Duration.seconds(365 * 86_400))
        let durations = [
            ("interval", interval ?? second, second), ("maximumAge", maximumAge, .zero),
            ("shutdownTimeout", shutdownTimeout, second),
        ]
        var problems = durations.filter { !($0.2...year).contains($0.1) }.map {
            "\($0.0) must be between \($0.2) and a year, not \($0.1)"
        }
        for (name, count) in [("keptCount", keptCount), ("maximumHeldCount", maximumHeldCount)]
        where !(1...1_000).contains(count) {
            problems.append("\(name) must be between 1 and 1000, not \(count)")
        }
        if bytesPerSecond != 0, bytesPerSecond < 1 << 20 {
            problems.append("bytesPerSecond must be at least 1 MiB, or 0 for no limit, not \(bytesPerSecond)")
        }
        return problems
    }

    private func store(at text: String, named name: String, _ problems: inout [String]) -> (any ObjectStore)?
    {
        switch SnapshotURL(text) {
        case nil: if !text.isEmpty { problems.append("\(name) takes \(SnapshotURL.expectation)") }
        case .folder(let path): return FolderStore(path: path)
        case .bucket(let bucket, let prefix):
            var access = BucketAccess()
            (access.endpoint, access.region) = (endpoint, region)
            (access.usesPathStyle, access.credentialsFile) = (usesPathStyle, credentialsFile)
            access.authoritiesFile = authoritiesFile
            do {
                if let bucketClient { return try bucketClient.open(bucket, prefix, access) }
                problems.append("for an s3:// URL, import GridCacheS3 and set bucketClient to .s3")
            } catch {
                problems.append(error.description)
            }
        }
        return nil
    }
}
