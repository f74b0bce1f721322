package import GridIdentity

/// Why a node cannot prove its membership with the files that it was given.
package enum CredentialProblem: Error, Hashable, Sendable {
    /// The file cannot be read, or holds something else.
    case unusable(path: String, details: String)
    /// A line of the secrets file is not a valid secret.
    case unusableLine(path: String, line: Int, details: String)
    /// Peers with the same authorities would refuse the certificate.
    case refused(path: String, TLSFailure.Problem, details: String)
    /// The certificate is for other nodes.
    case otherNode(path: String, named: [MemberURI], expected: MemberURI)
}

extension CredentialProblem: CustomStringConvertible {
    package var description: String {
        switch self {
        case .unusable(let path, let details): return "cannot use '\(path)': \(details)"
        case .unusableLine(let path, let line, let details):
            return "cannot use line \(line) of '\(path)': \(details)"
        case .refused(let path, let problem, let details):
            return "peers would refuse the certificate '\(path)': \(details); \(Self.remedy(for: problem))"
        case .otherNode(let path, let named, let expected):
            let names = named.isEmpty ? "no node" : named.map(\.description).joined(separator: ", ")
            return
                "the certificate '\(path)' is for \(names), but this node is \(expected): issue one with that "
                + "URI as a subject alternative name"
        }
    }

    private static func remedy(for problem: TLSFailure.Problem) -> String {
        switch problem {
        case .expired: "issue a new one"
        case .notYetValid: "check the clock of this machine"
        case .unknownAuthority: "it must be signed by a CA in the CA file"
        case .wrongPurpose: "it must be valid for both client and server authentication"
        case .missingCertificate, .otherSecret, .unencrypted, .damaged, .other: "issue another one"
        }
    }
}
