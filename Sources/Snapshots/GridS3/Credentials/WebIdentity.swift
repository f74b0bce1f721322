private import GridHTTPClient
private import GridIdentity
import GridSnapshotFormat

/// A token in a file, which STS exchanges for the credentials of a role, as on EKS with a role for the service account.
///
/// Source: AWS Security Token Service API Reference, `AssumeRoleWithWebIdentity`.
struct WebIdentity: Hashable, Sendable {
    let endpoint: ServiceEndpoint

    private let tokenFile: String
    private let role: String
    private let sessionName: String

    /// `nil` when the environment names no token.
    init?(region: String, _ environment: AWSEnvironment) throws(SnapshotError) {
        guard let tokenFile = environment["AWS_WEB_IDENTITY_TOKEN_FILE"] else { return nil }
        guard let role = environment["AWS_ROLE_ARN"] else {
            throw SnapshotError(.refused, "AWS_WEB_IDENTITY_TOKEN_FILE needs AWS_ROLE_ARN")
        }
        if let given = environment.endpoint(of: "sts") {
            endpoint = try ServiceEndpoint(given, named: "the STS endpoint")
        } else {
            // A private cluster reaches STS only in its own region, which need not be the bucket's.
            let own = environment["AWS_REGION"] ?? environment["AWS_DEFAULT_REGION"]
            endpoint = ServiceEndpoint(of: "sts", in: own ?? region)
        }
        self.tokenFile = tokenFile
        self.role = role
        sessionName = environment["AWS_ROLE_SESSION_NAME"] ?? "gridcache"
    }

    /// Exchanges the token for credentials; the file is read each time, because the token is rotated in it.
    func lease(trusting authoritiesFile: String?) throws(SnapshotError) -> CredentialLease {
        let token = String(decoding: try [UInt8](contentsOf: tokenFile), as: UTF8.self)[...].trimmed
        // The token goes into the body and not the URL, which keeps it out of server logs.
        let form = [
            ("Action", "AssumeRoleWithWebIdentity"), ("Version", "2011-06-15"), ("RoleArn", role),
            ("RoleSessionName", sessionName), ("WebIdentityToken", String(token)),
        ].map { "\($0)=\(PercentCoding.segment($1.utf8))" }
        var call = HTTPCall(
            "POST", endpoint.url + "/", fields: ["Content-Type: application/x-www-form-urlencoded"],
            body: Array(form.joined(separator: "&").utf8))
        call.authoritiesFile = authoritiesFile
        return try CredentialLease(from: "STS at \(endpoint.url)", by: call, tokenField: "SessionToken") {
            body in
            (XMLLeaves(body)?.all ?? []).reduce(into: [:]) { fields, leaf in
                fields[String(leaf.path.split(separator: "/").last ?? "")] = String(leaf.text[...].trimmed)
            }
        }
    }
}
