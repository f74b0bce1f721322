/// Why a TLS handshake or an established TLS connection failed.
package struct TLSFailure: Error, Hashable, Sendable {
    /// What is wrong.
    package enum Problem: Hashable, Sendable, CaseIterable {
        /// A certificate is out of date.
        case expired
        /// A certificate is not valid yet, or a clock is wrong.
        case notYetValid
        /// No authority that is trusted has signed the certificate.
        case unknownAuthority
        /// The certificate is not valid for both client and server authentication.
        case wrongPurpose
        /// One side showed no certificate.
        case missingCertificate
        /// The two sides do not share a secret.
        case otherSecret
        /// The received data is not TLS.
        case unencrypted
        /// The received data was altered in transit.
        case damaged
        /// Another problem, which `details` describes.
        case other
    }

    package let problem: Problem
    /// Whether the peer reported the problem, which then concerns this node's credentials.
    package let isVerdictOfPeer: Bool
    /// The TLS library's error message.
    package let details: String

    package init(_ problem: Problem, isVerdictOfPeer: Bool = false, details: String = "") {
        self.problem = problem
        self.isVerdictOfPeer = isVerdictOfPeer
        self.details = details
    }
}

extension TLSFailure: CustomStringConvertible {
    package var description: String {
        let judge = isVerdictOfPeer ? "the peer refused this node" : "this node refused the peer"
        return details.isEmpty ? judge : "\(judge): \(details)"
    }
}
