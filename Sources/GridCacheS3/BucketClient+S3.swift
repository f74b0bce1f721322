public import GridCache
private import GridS3
private import GridSnapshotFormat

extension SnapshotOptions.BucketClient {
    /// Keeps snapshots in Amazon S3, or at any server that speaks its protocol.
    ///
    ///     options.snapshots.url = "s3://backups/cache"
    ///     options.snapshots.bucketClient = .s3
    public static var s3: SnapshotOptions.BucketClient {
        SnapshotOptions.BucketClient(name: "s3") { (bucket, prefix, access) throws(SnapshotError) in
            try S3Store(bucket: bucket, prefix: prefix, access)
        }
    }
}
