private import CGridTLS

extension TLSFailure.Problem {
    /// What a code of the shim stands for; `nil` when nothing is wrong.
    init?(code: Int32) {
        switch Int(code) {
        case CGRID_TLS_FINE: return nil
        case CGRID_TLS_EXPIRED: self = .expired
        case CGRID_TLS_NOT_YET_VALID: self = .notYetValid
        case CGRID_TLS_UNKNOWN_AUTHORITY: self = .unknownAuthority
        case CGRID_TLS_WRONG_PURPOSE: self = .wrongPurpose
        case CGRID_TLS_NO_CERTIFICATE: self = .missingCertificate
        case CGRID_TLS_OTHER_SECRET: self = .otherSecret
        case CGRID_TLS_UNENCRYPTED: self = .unencrypted
        case CGRID_TLS_DAMAGED: self = .damaged
        default: self = .other
        }
    }
}

extension TLSFailure {
    /// Makes a failure from the error code of a C shim; `details` must be a static string.
    package init(code: Int32, isVerdictOfPeer: Bool, details: UnsafePointer<CChar>?) {
        // Safe because the shims return only static C strings.
        let words = unsafe text(at: details)
        self.init(Problem(code: code) ?? .other, isVerdictOfPeer: isVerdictOfPeer, details: words)
    }
}

/// Copies a static string that the C shim returned; empty for `nil`.
func text(at pointer: UnsafePointer<CChar>?) -> String {
    // Safe because the shim's strings end with a zero byte.
    unsafe pointer.map { unsafe String(cString: $0) } ?? ""
}
