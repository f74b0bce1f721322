import GridSnapshotFormat

/// Where the credentials come from: the first place that is set up, in the order of the AWS SDKs.
///
/// The instance metadata service is never asked.
enum CredentialSource: Hashable, Sendable {
    case environment(S3Credentials)
    /// The file is read for each request, because temporary credentials are renewed in it.
    case file(String, profile: String)
    case webIdentity(WebIdentity)
    case container(ContainerEndpoint)

    /// Selects the source without contacting a server; `file` is empty if no credentials file is configured.
    ///
    /// - Throws: ``SnapshotError`` if there is no source, or if the first one is invalid.
    init(file: String, region: String, _ environment: AWSEnvironment) throws(SnapshotError) {
        let profile = environment.profileName
        // A file that cannot be used is passed over, and explained below if nothing else is left.
        func hasKey(_ path: String) -> Bool { (try? Self.read(path, profile: profile)) != nil }
        if !file.isEmpty {
            _ = try Self.read(file, profile: profile)
            self = .file(file, profile: profile)
        } else if let keyID = environment["AWS_ACCESS_KEY_ID"],
            let secret = environment["AWS_SECRET_ACCESS_KEY"]
        {
            self = .environment(
                try S3Credentials(
                    keyID: keyID, secret: secret, token: environment["AWS_SESSION_TOKEN"],
                    from: "the environment"))
        } else if let identity = try WebIdentity(region: region, environment) {
            self = .webIdentity(identity)
        } else if let path = [environment.credentialsFile, environment.configurationFile].first(where: hasKey)
        {
            self = .file(path, profile: profile)
        } else if let endpoint = try ContainerEndpoint(environment) {
            self = .container(endpoint)
        } else {
            do {
                _ = try Self.read(environment.credentialsFile, profile: profile)
                self = .file(environment.credentialsFile, profile: profile)
            } catch {
                throw SnapshotError(
                    .unavailable,
                    "no S3 credentials: \(error); set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, name a credentials "
                        + "file, or give the pod or task a role")
            }
        }
    }

    /// The credentials for signing the next request; fetching them from a server may block the calling thread.
    func credentials(through cache: CredentialCache, authoritiesFile: String?) throws(SnapshotError)
        -> S3Credentials
    {
        switch self {
        case .environment(let credentials): credentials
        case .file(let path, let profile): try Self.read(path, profile: profile)
        case .webIdentity(let identity):
            try cache.credentials { () throws(SnapshotError) in try identity.lease(trusting: authoritiesFile)
            }
        case .container(let endpoint):
            try cache.credentials { () throws(SnapshotError) in try endpoint.lease(trusting: authoritiesFile)
            }
        }
    }

    private static func read(_ path: String, profile: String) throws(SnapshotError) -> S3Credentials {
        try S3Credentials([UInt8](contentsOf: path), profile: profile, from: path)
    }
}
