private import CGridTLS
package import GridDeterminism
package import GridIdentity

/// A certificate authority (CA) for a cluster's members, and the folder that holds its files and the certificates that it issues.
///
///     ca.pem, ca.key        the CA: every member needs ca.pem, and none needs ca.key
///     NODE.pem, NODE.key    a member
package struct CertificateFolder: Sendable {
    /// Why a certificate was not issued; no file that was complete before is damaged.
    package struct Refusal: Error, Hashable, Sendable {
        package let path: String
        package let details: String
    }

    /// What a certificate may be used for.
    package enum Purpose: String, Hashable, Sendable, CaseIterable {
        case client = "clientAuth"
        case server = "serverAuth"
    }

    package let path: String

    package init(_ path: String) {
        self.path = path
    }

    /// The path of the CA certificate, which members trust.
    package var authorityPath: String { "\(path)/ca.pem" }
    private var authorityKeyPath: String { "\(path)/ca.key" }

    /// Creates the CA; the files of an existing one are never overwritten.
    package func makeAuthority(named name: String, valid: ClosedRange<WallTime>) throws(Refusal) {
        try issue(name, alternativeNames: "", purposes: "", isAuthority: true, valid, named: "ca")
    }

    /// Issues a certificate for the nodes `names`, and writes it and its key to `fileName` with the extensions `.pem` and `.key`.
    package func issue(
        _ fileName: String, to names: [MemberURI], for purposes: [Purpose] = Purpose.allCases,
        valid: ClosedRange<WallTime>
    ) throws(Refusal) -> CredentialSource {
        try issue(
            names.first?.nodeName ?? fileName,
            // No escaping is needed, because a member URI has no commas or other characters that are special in OpenSSL's list.
            alternativeNames: names.map { "URI:\($0)" }.joined(separator: ","),
            purposes: purposes.map(\.rawValue).joined(separator: ","), isAuthority: false, valid,
            named: fileName)
        return credentials(of: fileName)
    }

    /// The node names and the expiry of a certificate.
    package struct Summary: Hashable, Sendable {
        package let names: [MemberURI]
        /// The day on which the certificate expires, in UTC, such as 2026-01-31.
        package let lastDay: String
    }

    /// Reads the certificate `fileName`, which is given without its extension.
    package func summary(of fileName: String) throws(Refusal) -> Summary {
        let path = "\(path)/\(fileName).pem"
        var lastDay = [CChar](repeating: 0, count: 11)
        var problem: UnsafePointer<CChar>?
        let names = unsafe memberNames { text, capacity in
            var count = 0
            // Safe because the C shim respects `capacity`, and writes a date of ten characters and a zero byte to `day`.
            unsafe problem = lastDay.withUnsafeMutableBufferPointer { day in
                unsafe cgrid_tls_describe(path, text, capacity, &count, day.baseAddress)
            }
            return count
        }
        // Safe because the shim's error texts are static strings.
        if let problem = unsafe problem { throw Refusal(path: path, details: unsafe text(at: problem)) }
        let day = lastDay.prefix { $0 != 0 }.map(UInt8.init(bitPattern:))
        return Summary(names: names, lastDay: String(decoding: day, as: UTF8.self))
    }

    /// The paths of the certificate `fileName`, its key and the CA certificate.
    package func credentials(of fileName: String) -> CredentialSource {
        .certificate("\(path)/\(fileName).pem", key: "\(path)/\(fileName).key", authorities: authorityPath)
    }

    /// The longest common name that fits into a certificate (RFC 5280, appendix A.1).
    private static let maximumNameLength = 64

    private func issue(
        _ commonName: String, alternativeNames: String, purposes: String, isAuthority: Bool,
        _ valid: ClosedRange<WallTime>, named fileName: String
    ) throws(Refusal) {
        let certificatePath = "\(path)/\(fileName).pem"
        let commonName = String(commonName.prefix(Self.maximumNameLength))
        // Memory safety: the strings are valid during the call, and the C shim keeps none of them.
        let problem = unsafe commonName.withCString { commonName in
            unsafe alternativeNames.withCString { alternativeNames in
                unsafe purposes.withCString { purposes in
                    var request = unsafe cgrid_tls_certificate_request(
                        common_name: commonName, alternative_names: alternativeNames, purposes: purposes,
                        is_authority: isAuthority ? 1 : 0,
                        valid_from: Int64(valid.lowerBound.milliseconds / 1_000),
                        valid_until: Int64(valid.upperBound.milliseconds / 1_000))
                    return unsafe cgrid_tls_issue(
                        &request, isAuthority ? nil : authorityPath, isAuthority ? nil : authorityKeyPath,
                        certificatePath, "\(path)/\(fileName).key")
                }
            }
        }
        if let problem = unsafe problem {
            throw Refusal(path: certificatePath, details: unsafe text(at: problem))
        }
    }
}
