import GridSnapshotFormat

#if canImport(Glibc)
    private import Glibc
#else
    private import Darwin
#endif

/// The settings that the AWS SDKs take from a process's environment variables, and from its profile in `~/.aws/config`.
struct AWSEnvironment: Sendable {
    private static let names = [
        "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN", "AWS_PROFILE",
        "AWS_SHARED_CREDENTIALS_FILE", "AWS_CONFIG_FILE", "AWS_REGION", "AWS_DEFAULT_REGION", "AWS_CA_BUNDLE",
        "AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL_STS", "AWS_ENDPOINT_URL", "AWS_WEB_IDENTITY_TOKEN_FILE",
        "AWS_ROLE_ARN", "AWS_ROLE_SESSION_NAME", "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI",
        "AWS_CONTAINER_CREDENTIALS_FULL_URI", "AWS_CONTAINER_AUTHORIZATION_TOKEN",
        "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", "HOME",
    ]

    private let variables: [String: String]
    private var profile = AWSProfile([], named: "")
    /// The section that the profile's `services` names.
    private var services = AWSProfile([], named: "")

    /// The relevant environment variables of this process.
    static var processVariables: [String: String] {
        names.reduce(into: [:]) { found, name in
            // Safe because the result of `getenv` is copied at once.
            found[name] = unsafe getenv(name).map { unsafe String(cString: $0) }
        }
    }

    /// An empty variable counts as unset.
    init(_ variables: [String: String]) {
        self.variables = variables.filter { !$0.value.isEmpty }
        // Errors are ignored, because the file is optional, and a service often has no access to its home folder.
        let file = (try? [UInt8](contentsOf: configurationFile)) ?? []
        profile = AWSProfile(file, named: profileName)
        if let name = profile["services"] { services = AWSProfile(file, named: "services \(name)") }
    }

    subscript(name: String) -> String? { variables[name] }

    var profileName: String { self["AWS_PROFILE"] ?? "default" }

    var configurationFile: String { expanded(self["AWS_CONFIG_FILE"] ?? "~/.aws/config") }

    var credentialsFile: String { expanded(self["AWS_SHARED_CREDENTIALS_FILE"] ?? "~/.aws/credentials") }

    var region: String {
        self["AWS_REGION"] ?? self["AWS_DEFAULT_REGION"] ?? profile["region"] ?? "us-east-1"
    }

    /// The server of a service, such as `s3`; `nil` for Amazon's.
    func endpoint(of service: String) -> String? {
        self["AWS_ENDPOINT_URL_\(service.uppercased())"] ?? self["AWS_ENDPOINT_URL"]
            ?? services["\(service).endpoint_url"] ?? profile["\(service).endpoint_url"]
            ?? profile["endpoint_url"]
    }

    var authoritiesFile: String? { (self["AWS_CA_BUNDLE"] ?? profile["ca_bundle"]).map(expanded) }

    private func expanded(_ path: String) -> String {
        path.hasPrefix("~/") ? (self["HOME"] ?? "") + path.dropFirst() : path
    }
}

extension [UInt8] {
    private static let maximumFileByteCount = 1 << 20

    /// Reads a file of settings or secrets, up to 1 MiB.
    init(contentsOf path: String) throws(SnapshotError) {
        var failure: SnapshotError {
            // Safe because the result of `strerror` is copied at once.
            let reason = unsafe String(cString: strerror(errno))
            return SnapshotError(.unavailable, "cannot read \(path): \(reason)")
        }
        // Safe because `open` and `read` keep no pointer. Without `O_NONBLOCK`, opening a named pipe would wait for its writer.
        let descriptor = unsafe open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
        guard descriptor >= 0 else { throw failure }
        defer { close(descriptor) }
        var buffer = [UInt8](repeating: 0, count: 4_096)
        self = []
        while count < Self.maximumFileByteCount {
            let received = unsafe read(descriptor, &buffer, buffer.count)
            guard received >= 0 else { throw failure }
            if received == 0 { break }
            self += buffer.prefix(received)
        }
    }
}
