package import GridDeterminism
package import GridRuntime
package import GridTLS

/// Accepts unauthenticated QUIC clients of a protocol with many streams, such as HTTP/3.
package final class QUICAcceptor: Sendable {
    private let context: QUICContext

    /// Makes an acceptor from PEM files; `spoken` points to the application protocol, a `cgrid_quic_protocol` that is never freed.
    ///
    /// - Throws: ``CredentialProblem`` when the files cannot be used.
    package init(
        certificateFile: String, keyFile: String, speaking spoken: UnsafeRawPointer
    ) throws(CredentialProblem) {
        context = unsafe try QUICContext(
            certificateFile: certificateFile, keyFile: keyFile, speaking: spoken)
    }

    /// Handles the first datagram of a new client, which must validate its address (QUIC Retry) before it gets a session.
    package func consider(
        _ datagram: Span<UInt8>, from remote: SocketAddress, at now: Instant
    ) -> QUICAnswer {
        context.consider(datagram, from: remote, mustProveAddress: true, at: now)
    }
}
