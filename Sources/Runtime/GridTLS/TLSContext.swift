private import CGridTLS
internal import GridDeterminism
internal import GridIdentity

/// What sessions are made with: credentials as they were when their files were read.
@safe final class TLSContext: @unchecked Sendable {
    // Proof of `@unchecked Sendable`: nothing changes after the initialiser, and OpenSSL lets threads share a context.

    /// After how many records a session takes a new key for what it sends.
    ///
    /// AES-GCM keeps its promises for 24 million records with one key (RFC 8446, section 5.5).
    static let standardRecordCountPerKey: UInt64 = 1 << 23

    let pointer: OpaquePointer
    /// Whether peers name themselves by certificates.
    let hasCertificates: Bool

    /// Reads the files.
    ///
    /// - Throws: ``CredentialProblem`` when they cannot be used, or when peers would not take them for `member`.
    init(
        _ source: CredentialSource, for member: MemberURI?, servesClients: Bool = false,
        recordCountPerKey: UInt64 = standardRecordCountPerKey
    ) throws(CredentialProblem) {
        guard let pointer = unsafe cgrid_tls_context_create(recordCountPerKey) else {
            preconditionFailure("there is no memory for a TLS context")
        }
        unsafe self.pointer = pointer
        if servesClients { unsafe cgrid_tls_context_serve_clients(pointer) }
        switch source {
        case .certificate(let certificate, let key, let authorities):
            hasCertificates = true
            // The paths are lent as C strings for the calls.
            unsafe try Self.require(cgrid_tls_context_read_authorities(pointer, authorities), authorities)
            unsafe try Self.require(cgrid_tls_context_read_certificate(pointer, certificate), certificate)
            unsafe try Self.require(cgrid_tls_context_read_key(pointer, key), key)
            if let member { try judge(certificate, for: member) }
        case .server(let certificate, let key):
            hasCertificates = false
            unsafe cgrid_tls_context_admit_anybody(pointer)
            // As above.
            unsafe try Self.require(cgrid_tls_context_read_certificate(pointer, certificate), certificate)
            unsafe try Self.require(cgrid_tls_context_read_key(pointer, key), key)
        case .secrets(let path):
            hasCertificates = false
            var line: Int32 = 0
            // As above.
            guard let details = unsafe cgrid_tls_context_read_secrets(pointer, path, &line) else { return }
            guard line > 0 else { throw .unusable(path: path, details: unsafe text(at: details)) }
            throw .unusableLine(path: path, line: Int(line), details: unsafe text(at: details))
        }
    }

    deinit {
        // Sessions hold the context, so none is left.
        unsafe cgrid_tls_context_free(pointer)
    }

    /// When the own certificate or one of its issuers expires first; `nil` with secrets.
    var certificateExpiry: WallTime? {
        // The context is complete, and is only read.
        let seconds = unsafe cgrid_tls_context_expiry(pointer)
        guard seconds >= 0 else { return nil }
        return WallTime(milliseconds: min(UInt64(seconds), .max / 1_000) * 1_000)
    }

    private static func require(_ details: UnsafePointer<CChar>?, _ path: String) throws(CredentialProblem) {
        // Texts of the shim live for ever.
        if let details = unsafe details { throw .unusable(path: path, details: unsafe text(at: details)) }
    }

    /// Looks at the node's own certificate as its peers will.
    private func judge(_ path: String, for member: MemberURI) throws(CredentialProblem) {
        var details: UnsafePointer<CChar>?
        // The shim fills in a text that lives for ever.
        let code = unsafe cgrid_tls_context_judge(pointer, &details)
        if let problem = TLSFailure.Problem(code: code) {
            throw .refused(path: path, problem, details: unsafe text(at: details))
        }
        let names = unsafe memberNames { unsafe cgrid_tls_context_names(pointer, $0, $1) }
        guard names.contains(member) else { throw .otherNode(path: path, named: names, expected: member) }
    }
}

/// The nodes that a certificate names, whose URIs `write` puts into the memory that it is lent.
func memberNames(_ write: (UnsafeMutablePointer<CChar>?, Int) -> Int) -> [MemberURI] {
    var bytes = [CChar](repeating: 0, count: 4_096)
    let count = unsafe bytes.withUnsafeMutableBufferPointer { buffer in
        // At most `count` bytes are written.
        unsafe write(buffer.baseAddress, buffer.count)
    }
    let text = String(decoding: bytes[..<count].map(UInt8.init(bitPattern:)), as: UTF8.self)
    return text.split(separator: "\n").compactMap { MemberURI($0) }
}
