import Foundation
import GridSnapshotFormat
import Testing

@testable import GridS3

/// Nothing here sends a request.
@Suite("Finding credentials and settings as the AWS SDKs do")
final class CredentialTests {
    private static let identity = ["AWS_WEB_IDENTITY_TOKEN_FILE": "token", "AWS_ROLE_ARN": "role"]
    private static let container = ["AWS_CONTAINER_CREDENTIALS_FULL_URI": "http://127.0.0.1:1/role"]

    private let home = FileManager.default.temporaryDirectory.appending(path: "home-\(UUID())").path

    deinit { try? FileManager.default.removeItem(atPath: home) }

    @discardableResult
    private func save(_ text: String, as name: String) throws -> String {
        try FileManager.default.createDirectory(atPath: "\(home)/.aws", withIntermediateDirectories: true)
        try Data(text.utf8).write(to: URL(filePath: "\(home)/.aws/\(name)"))
        return "\(home)/.aws/\(name)"
    }

    private func environment(_ variables: [String: String]...) -> AWSEnvironment {
        AWSEnvironment(variables.reduce(["HOME": home]) { $0.merging($1) { $1 } })
    }

    @Test("The order is a named file, the variables, a web identity, the shared files, the container")
    func order() throws {
        func source(_ environment: AWSEnvironment, file: String = "") throws -> String {
            switch try CredentialSource(file: file, region: "r", environment) {
            case .environment: "variables"
            case .file(let path, _): path
            case .webIdentity: "identity"
            case .container: "container"
            }
        }
        let keys = ["AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY": "secret"]
        let text = "[default]\naws_access_key_id = id\naws_secret_access_key = secret"

        #expect(throws: SnapshotError.self) { try source(self.environment()) }
        try save("[other]\naws_access_key_id = id", as: "credentials")
        #expect(try source(environment(Self.container)) == "container")
        let configuration = try save(text, as: "config")
        #expect(try source(environment(Self.container)) == configuration)
        let shared = try save(text, as: "credentials")
        #expect(try source(environment(Self.container)) == shared)
        #expect(try source(environment(Self.container, Self.identity)) == "identity")
        #expect(try source(environment(Self.identity, keys)) == "variables")
        #expect(try source(environment(keys), file: shared) == shared)
    }

    @Test(
        "The region and the CA come from the profile however its file was saved, unless variables name them",
        arguments: [
            "[default]\nregion = x\n[profile ours]\nregion = eu-west-1\nca_bundle = ~/our ca.pem\n",
            "\u{FEFF}[profile \"ours\"] ; c\r\n  Region=eu-west-1 # c\r\n  ca_bundle: '~/our ca.pem'\r\n#region=x\r\n",
            "[profile ours]\nregion = eu-west-1\ns3 =\n  region = x\nca_bundle = ~/our ca.pem\n[sso-session ours]\nregion = x",
        ])
    func profile(file: String) throws {
        try save(file, as: "config")

        let found = environment(["AWS_PROFILE": "ours", "AWS_REGION": ""])
        let overridden = environment(["AWS_PROFILE": "ours", "AWS_DEFAULT_REGION": "r", "AWS_CA_BUNDLE": "c"])

        #expect(found.region == "eu-west-1" && found.authoritiesFile == "\(home)/our ca.pem")
        #expect(overridden.region == "r" && overridden.authoritiesFile == "c")
    }

    @Test("STS is that of the region, unless a variable names another, and it needs a role")
    func stsEndpoint() throws {
        func url(_ region: String, _ variables: [String: String] = [:]) throws -> String? {
            try WebIdentity(region: region, environment(Self.identity, variables))?.endpoint.url
        }

        #expect(try url("eu-west-1") == "https://sts.eu-west-1.amazonaws.com")
        #expect(try url("eu-west-1", ["AWS_REGION": "us-east-2"]) == "https://sts.us-east-2.amazonaws.com")
        #expect(try url("cn-north-1") == "https://sts.cn-north-1.amazonaws.com.cn")
        #expect(try url("r", ["AWS_ENDPOINT_URL": "http://a/"]) == "http://a")
        #expect(
            try url("r", ["AWS_ENDPOINT_URL": "http://a", "AWS_ENDPOINT_URL_STS": "https://b"]) == "https://b"
        )
        #expect(throws: SnapshotError.self) { try url("r", ["AWS_ROLE_ARN": ""]) }
    }

    @Test("A relative URI comes first, and cannot lead away from the agent of ECS")
    func relativeURI() throws {
        func url(_ path: String) throws -> String? {
            try ContainerEndpoint(
                environment(Self.container, ["AWS_CONTAINER_CREDENTIALS_RELATIVE_URI": path]))?.url
        }

        #expect(try url("/v2/credentials/a") == "http://169.254.170.2/v2/credentials/a")
        for path in ["@example.com/", ".example.com/", "3/", "/a b"] {
            #expect(throws: SnapshotError.self) { try url(path) }
        }
    }

    @Test(
        "A full URI may use TLS, loopback or an agent of AWS",
        arguments: [
            "https://example.com/a", "http://localhost:81/a", "http://127.1.2.3", "http://[::1]:81/a?b=c",
            "http://169.254.170.2/a", "http://169.254.170.23/v1/credentials", "http://[fd00:ec2::23]/v1",
        ])
    func permittedURI(url: String) throws {
        #expect(try ContainerEndpoint(environment(["AWS_CONTAINER_CREDENTIALS_FULL_URI": url]))?.url == url)
    }

    @Test(
        "Any other full URI is refused without being repeated",
        arguments: [
            "http://example.com/", "http://169.254.169.254/", "http://127.0.0.1.example.com/",
            "http://10.0.0.1",
            "http://localhost:80@example.com/", "http://example.com#@localhost", "http://127.0.0.+1/",
            "https://a:b@example.com/", "file:///etc/passwd", "127.0.0.1/a", "http:///example.com",
        ])
    func refusedURI(url: String) {
        let error = #expect(throws: SnapshotError.self) {
            try ContainerEndpoint(self.environment(["AWS_CONTAINER_CREDENTIALS_FULL_URI": url]))
        }

        #expect(error?.description.contains(url) == false)
    }

    @Test(
        "An expiration is read with fractions and offsets",
        arguments: [
            ("2030-01-02T03:04:05Z", 1_893_553_445), ("2030-01-02T03:04:05.678Z", 1_893_553_445),
            ("2030-01-02T04:34:05+01:30", 1_893_553_445), ("2030-01-01T22:04:05.1-05:00", 1_893_553_445),
            ("2030-01-02T03:04:05", nil), ("soon", nil), ("", nil),
        ] as [(String, Int?)])
    func expiration(text: String, seconds: Int?) {
        #expect(CredentialLease.seconds(of: text) == seconds)
    }
}
