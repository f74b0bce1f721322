private import CGridTLS
internal import GridDeterminism
internal import GridIdentity

/// The shared configuration of TLS sessions, with the credentials as they were when their files were read.
@safe final class TLSContext: @unchecked Sendable {
    // Proof of `@unchecked Sendable`: nothing changes after the initialiser, and OpenSSL lets threads share a context.

    /// The number of records after which a session updates its sending key.
    ///
    /// AES-GCM is secure for up to 24 million records with one key (RFC 8446, section 5.5).
    static let standardRecordCountPerKey: UInt64 = 1 << 23

    let pointer: OpaquePointer
    /// Whether peers identify themselves with certificates.
    let hasCertificates: Bool

    /// Reads the files.
    ///
    /// - Throws: ``CredentialProblem`` when they cannot be used, or when peers would not accept them for `member`.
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
            // Safe because the C shim does not keep the pointers to the paths.
            unsafe try Self.require(cgrid_tls_context_read_authorities(pointer, authorities), authorities)
            unsafe try Self.require(cgrid_tls_context_read_certificate(pointer, certificate), certificate)
            unsafe try Self.require(cgrid_tls_context_read_key(pointer, key), key)
            if let member { try judge(certificate, for: member) }
        case .server(let certificate, let key):
            hasCertificates = false
            unsafe cgrid_tls_context_admit_anybody(pointer)
            // Safe because the shim does not keep the pointers to the paths.
            unsafe try Self.require(cgrid_tls_context_read_certificate(pointer, certificate), certificate)
            unsafe try Self.require(cgrid_tls_context_read_key(pointer, key), key)
        case .secrets(let path):
            hasCertificates = false
            var line: Int32 = 0
            // Safe because the shim keeps neither pointer.
            guard let details = unsafe cgrid_tls_context_read_secrets(pointer, path, &line) else { return }
            guard line > 0 else { throw .unusable(path: path, details: unsafe text(at: details)) }
            throw .unusableLine(path: path, line: Int(line), details: unsafe text(at: details))
        }
    }

    deinit {
        // Safe because each session retains its context, so no session is left.
        unsafe cgrid_tls_context_free(pointer)
    }

    /// The earliest expiry among this node's certificate and its issuers; `nil` with shared secrets.
    var certificateExpiry: WallTime? {
        // Safe because the context is fully initialised, and the call only reads it.
        let seconds = unsafe cgrid_tls_context_expiry(pointer)
        guard seconds >= 0 else { return nil }
        return WallTime(milliseconds: min(UInt64(seconds), .max / 1_000) * 1_000)
    }

    private static func require(_ details: UnsafePointer<CChar>?, _ path: String) throws(CredentialProblem) {
        // Safe because the shim's error texts are static strings.
        if let details = unsafe details { throw .unusable(path: path, details: unsafe text(at: details)) }
    }

    /// Verifies this node's own certificate as its peers will.
    private func judge(_ path: String, for member: MemberURI) throws(CredentialProblem) {
        var details: UnsafePointer<CChar>?
        // Safe because the shim sets `details` to a static string.
        let code = unsafe cgrid_tls_context_judge(pointer, &details)
        if let problem = TLSFailure.Problem(code: code) {
            throw .refused(path: path, problem, details: unsafe text(at: details))
        }
        let names = unsafe memberNames { unsafe cgrid_tls_context_names(pointer, $0, $1) }
        guard names.contains(member) else { throw .otherNode(path: path, named: names, expected: member) }
    }
}

/// The nodes that a certificate names; `write` puts their URIs into a buffer, one per line, and returns the byte count.
func memberNames(_ write: (UnsafeMutablePointer<CChar>?, Int) -> Int) -> [MemberURI] {
    var bytes = [CChar](repeating: 0, count: 4_096)
    let count = unsafe bytes.withUnsafeMutableBufferPointer { buffer in
        // Safe because `write` is given the buffer's capacity, and stays within it.
        unsafe write(buffer.baseAddress, buffer.count)
    }
    let text = String(decoding: bytes[..<count].map(UInt8.init(bitPattern:)), as: UTF8.self)
    return text.split(separator: "\n").compactMap { MemberURI($0) }
}
