package import GridDeterminism
package import GridRuntime
package import GridTLS

/// Lets clients in that have to prove nothing, and that speak a protocol with many streams, such as HTTP/3.
package final class QUICAcceptor: Sendable {
    private let context: QUICContext

    /// Shows clients a certificate, in PEM, and has them speak `spoken`: a `cgrid_quic_protocol` that lives for ever.
    ///
    /// - Throws: ``CredentialProblem`` when the files cannot be used.
    package init(
        certificateFile: String, keyFile: String, speaking spoken: UnsafeRawPointer
    ) throws(CredentialProblem) {
        context = unsafe try QUICContext(
            certificateFile: certificateFile, keyFile: keyFile, speaking: spoken)
    }

    /// Looks at the first datagram of a stranger, who has to prove his address before he gets a session.
    package func consider(
        _ datagram: Span<UInt8>, from remote: SocketAddress, at now: Instant
    ) -> QUICAnswer {
        context.consider(datagram, from: remote, mustProveAddress: true, at: now)
    }
}
