private import GridHTTPClient
import GridSnapshotFormat

#if canImport(FoundationEssentials)
    private import FoundationEssentials
#else
    private import Foundation
#endif

/// The agent that gives a container the credentials of its role, as on ECS and with EKS Pod Identity.
///
/// Source: AWS SDKs and Tools Reference Guide, "Container credential provider".
struct ContainerEndpoint: Hashable, Sendable {
    /// A value of the answer; only strings matter.
    private struct Field: Decodable {
        let text: String?

        init(from decoder: any Decoder) { text = try? decoder.singleValueContainer().decode(String.self) }
    }

    private static let ecsHost = "169.254.170.2"
    /// The hosts besides `127.0.0.0/8` that may be used without TLS: this machine, and the agents of ECS and EKS.
    private static let plainHosts = ["localhost", "[::1]", ecsHost, "169.254.170.23", "[fd00:ec2::23]"]

    /// The endpoint's URL, which errors must not include, because its path is a secret on ECS.
    let url: String

    private let token: String?
    private let tokenFile: String?

    /// `nil` when the environment names no endpoint.
    ///
    /// - Throws: ``SnapshotError`` if the URL is invalid, or if the token and the credentials would cross a network unencrypted.
    init?(_ environment: AWSEnvironment) throws(SnapshotError) {
        if let path = environment["AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"] {
            guard path.hasPrefix("/"), path.isVisibleASCII else {
                throw SnapshotError(
                    .refused, "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI must be a path that begins with a slash"
                )
            }
            url = "http://\(Self.ecsHost)\(path)"
        } else if let full = environment["AWS_CONTAINER_CREDENTIALS_FULL_URI"] {
            guard Self.isPermitted(full) else {
                throw SnapshotError(
                    .refused,
                    "AWS_CONTAINER_CREDENTIALS_FULL_URI must use https, or name a loopback address or the agent of "
                        + "ECS or EKS, without a user name")
            }
            url = full
        } else {
            return nil
        }
        token = environment["AWS_CONTAINER_AUTHORIZATION_TOKEN"]
        tokenFile = environment["AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"]
    }

    func lease(trusting authoritiesFile: String?) throws(SnapshotError) -> CredentialLease {
        var call = HTTPCall("GET", url, fields: ["Accept: application/json"] + (try authorization()))
        // Plain HTTP bypasses any proxy, which could read the credentials and would reach the agent of its own machine.
        (call.isDirect, call.authoritiesFile) = (url.hasPrefix("http://"), authoritiesFile)
        return try CredentialLease(from: "the container endpoint", by: call, tokenField: "Token") { body in
            // The decoding error is dropped, because it could quote the credentials.
            (try? JSONDecoder().decode([String: Field].self, from: Data(body)))?.compactMapValues(\.text)
                ?? [:]
        }
    }

    /// The file is read each time, because the token is rotated in it.
    private func authorization() throws(SnapshotError) -> [String] {
        var text = token
        if let tokenFile { text = String(decoding: try [UInt8](contentsOf: tokenFile), as: UTF8.self) }
        guard let value = text?[...].trimmed else { return [] }
        guard value.utf8.allSatisfy({ 0x20 <= $0 && $0 <= 0x7E }) else {
            throw SnapshotError(
                .unavailable, "the token for the container endpoint must be one line of ASCII")
        }
        return ["Authorization: \(value)"]
    }

    private static func isPermitted(_ url: String) -> Bool {
        guard url.isVisibleASCII, let scheme = ["http://", "https://"].first(where: url.hasPrefix) else {
            return false
        }
        var host = url.dropFirst(scheme.count).prefix { !"/?#".contains($0) }
        guard !host.isEmpty, !host.contains("@") else { return false }
        if let colon = host.lastIndex(of: ":"), UInt16(host[colon...].dropFirst()) != nil {
            host = host[..<colon]
        }
        let octets = host.split(separator: ".", omittingEmptySubsequences: false)
        let isLoopback =
            octets.count == 4 && octets[0] == "127"
            && octets.allSatisfy { UInt8($0).map(String.init) == String($0) }
        return scheme == "https://" || isLoopback || plainHosts.contains(host.lowercased())
    }
}
