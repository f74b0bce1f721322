private import GridDocument
private import GridSnapshotFormat

// The rows of the table about snapshots.

extension Setting {
    private static let year = Duration.seconds(365 * 86_400)

    static let snapshot = [
        Setting(
            "snapshot.url", \.snapshot.url, SettingKind("URL", .snapshotURL, format: \.self),
            "Folder or bucket for snapshots, shared by all members; empty disables them."),
        Setting(
            "snapshot.interval", \.snapshot.interval, .optionalDuration(in: .seconds(1)...year),
            "Time between snapshots while the cluster runs; 0 saves only at shutdown and on request."),
        Setting(
            "snapshot.max_age", \.snapshot.maximumAge, .duration(in: .zero...year),
            "Maximum age of a snapshot that is restored after a crash; writes and deletes since then are lost."
        ),
        Setting("snapshot.keep", \.snapshot.keptCount, .count(in: 1...1_000), "Number of snapshots kept."),
        Setting(
            "snapshot.max_held", \.snapshot.maximumHeldCount, .count(in: 1...1_000),
            "Number of further snapshots held because no later one has their entries, as after a cold start."),
        Setting(
            "snapshot.mb_per_sec", \.snapshot.mebibytesPerSecond, .mebibytesPerSecond(in: 0...65_536),
            "Write rate limit per node, except at shutdown; 0 for no limit."),
        Setting(
            "snapshot.shutdown_timeout", \.snapshot.shutdownTimeout,
            .duration(in: .seconds(1)...(.seconds(86_400))),
            "Time allowed for the snapshot when all members stop together."),
        Setting(
            "snapshot.source_url", \.snapshot.sourceURL, SettingKind("URL", .snapshotURL, format: \.self),
            "Snapshots of another cluster to start from when this one has none; they are never changed."),
        Setting(
            "snapshot.source_id", \.snapshot.sourceID,
            SettingKind(
                "ID",
                .matching("the 16 hexadecimal digits that 'gridctl snapshot list' shows") {
                    $0.isEmpty || SnapshotID($0) != nil
                }, format: \.self),
            "Snapshot at snapshot.source_url to start from; empty for the latest."),
        Setting(
            "snapshot.endpoint", \.snapshot.endpoint, SettingKind("URL", .serverURL, format: \.self),
            "URL of the S3 server; empty for AWS_ENDPOINT_URL, or else Amazon S3."),
        Setting(
            "snapshot.region", \.snapshot.region, .optionalName,
            "S3 region; empty for AWS_REGION, ~/.aws/config, or else us-east-1."),
        Setting(
            "snapshot.path_style", \.snapshot.usesPathStyle,
            .choice(
                ["auto": nil, "true": true, "false": false],
                synonyms: ["yes": true, "on": true, "no": false, "off": false]),
            "Name the bucket in the path instead of the host name; auto does so with a custom endpoint."),
        Setting(
            "snapshot.credentials_file", \.snapshot.credentialsFile, .optionalPath,
            "S3 credentials in the format of ~/.aws/credentials; empty for the sources of the AWS SDKs."),
        Setting(
            "snapshot.ca_file", \.snapshot.authoritiesFile, .optionalPath,
            "CA certificates (PEM) that verify the S3 server; empty for AWS_CA_BUNDLE, or else the system's."),
    ]
}

extension ScalarKind where Value == String {
    fileprivate static var snapshotURL: ScalarKind {
        ScalarKind(expected: SnapshotURL.expectation) { text in
            if text.isEmpty || SnapshotURL(text) != nil { return .value(text) }
            return text.contains("@")
                ? .mismatch(
                    found: "a URL with credentials or a query",
                    advice: "put secrets in snapshot.credentials_file") : .mismatch()
        }
    }

    fileprivate static var serverURL: ScalarKind {
        ScalarKind(expected: "a URL that begins with http:// or https://") { text in
            guard !text.contains(where: "@?#".contains) else {
                return .mismatch(
                    found: "a URL with credentials or a query",
                    advice: "put secrets in snapshot.credentials_file")
            }
            return text.isEmpty || ["http://", "https://"].contains { text.hasPrefix($0) && text != $0 }
                ? .value(text) : .mismatch()
        }
    }
}
