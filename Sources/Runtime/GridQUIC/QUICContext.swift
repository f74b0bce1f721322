internal import CGridQUIC
internal import GridDeterminism
internal import GridRuntime
internal import GridTLS

/// The shared configuration of QUIC sessions, with the credentials as they were when their files were read.
@safe final class QUICContext: @unchecked Sendable {
    // Proof of `@unchecked Sendable`: nothing changes after the initialiser, and the libraries let threads share a context.

    let pointer: OpaquePointer

    /// Reads the files of `credentials` again, with GnuTLS.
    ///
    /// - Throws: ``CredentialProblem`` when GnuTLS cannot use them.
    init(_ credentials: TLSCredentials, initialRoundTrip: Duration) throws(CredentialProblem) {
        let derived = credentials.derivedSecrets
        // Safe because the C shim keeps no pointer to the arrays and paths that it is passed.
        let made = unsafe cgrid_quic_context_create(derived.seed, initialRoundTrip.wholeNanoseconds)
        guard let pointer = unsafe made else { preconditionFailure("there is no memory for a QUIC context") }
        unsafe self.pointer = pointer
        switch credentials.source {
        case .certificate(let certificate, let key, let authorities):
            // Safe as above, and because the error text is a static string.
            if let details = unsafe cgrid_quic_context_read(pointer, certificate, key, authorities) {
                throw .unusable(path: certificate, details: unsafe String(cString: details))
            }
        case .server: preconditionFailure("members prove their membership to one another")
        case .secrets(let path):
            for secret in derived.secrets {
                // Safe because the shim copies the name and the key.
                guard unsafe cgrid_quic_context_add_secret(pointer, secret.name, secret.key) == 0 else {
                    continue
                }
                throw .unusable(path: path, details: "its secrets cannot be used with QUIC")
            }
        }
    }

    /// Makes a server context for unauthenticated clients of the protocol `spoken`, a `cgrid_quic_protocol` that is never freed.
    ///
    /// - Throws: ``CredentialProblem`` when the library cannot use the files.
    init(
        certificateFile: String, keyFile: String, speaking spoken: UnsafeRawPointer
    ) throws(CredentialProblem) {
        let seed = (0..<4).flatMap { _ in
            unsafe withUnsafeBytes(of: SystemEntropy.seed()) { unsafe Array($0) }
        }
        // Safe because the C shim keeps no pointer to the arrays and paths that it is passed.
        guard let pointer = unsafe cgrid_quic_context_create(seed, Self.clientRoundTrip.wholeNanoseconds)
        else {
            preconditionFailure("there is no memory for a QUIC context")
        }
        unsafe self.pointer = pointer
        let table = unsafe spoken.assumingMemoryBound(to: cgrid_quic_protocol.self)
        // Safe as above, and because the error text is a static string.
        if let details = unsafe cgrid_quic_context_serve(pointer, certificateFile, keyFile, table) {
            throw .unusable(path: certificateFile, details: unsafe String(cString: details))
        }
    }

    /// The round-trip time that is assumed for a client until one is measured.
    private static let clientRoundTrip = Duration.milliseconds(50)

    /// Handles a datagram that belongs to no connection; see ``QUICCarrier/consider(_:from:to:mustProveAddress:packetLimit:at:)``.
    func consider(
        _ datagram: Span<UInt8>, from remote: SocketAddress, to local: SocketAddress? = nil,
        mustProveAddress: Bool, packetLimit: Int = 0,
        at now: Instant
    ) -> QUICAnswer {
        var reply = [UInt8](repeating: 0, count: 1_200)
        var replyByteCount = 0
        var accepted: OpaquePointer?
        let ends: [UInt8] = remote.bytes + (local?.bytes ?? [])
        // Safe because the shim keeps none of the buffers, and writes at most 1,200 bytes to `reply`.
        let result = unsafe datagram.withUnsafeBytes { bytes in
            unsafe remote.bytes.withUnsafeBytes { address in
                unsafe cgrid_quic_consider(
                    pointer, bytes.baseAddress, bytes.count, address.baseAddress, address.count, ends,
                    ends.count,
                    mustProveAddress ? 1 : 0, packetLimit, now.nanoseconds, &reply, &replyByteCount, &accepted
                )
            }
        }
        if let accepted = unsafe accepted { return .session(unsafe QUICSession(accepted, of: self)) }
        return Int(result) == CGRID_QUIC_REPLY ? .reply(Array(reply[..<replyByteCount])) : .nothing
    }

    deinit {
        // Safe because each session retains its context, so no session is left.
        unsafe cgrid_quic_context_free(pointer)
    }
}
