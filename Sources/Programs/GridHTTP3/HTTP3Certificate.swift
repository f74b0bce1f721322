private import CGridHTTP3
internal import GridQUIC
package import GridTLS

/// The certificate and key presented to HTTP/3 clients, as read from their files.
package struct HTTP3Certificate: Sendable {
    let acceptor: QUICAcceptor

    /// Reads a certificate and its key, both in PEM.
    ///
    /// - Throws: ``CredentialProblem`` when they cannot be used.
    package init(certificateFile: String, keyFile: String) throws(CredentialProblem) {
        // Safe because the pointer refers to a static table of functions.
        acceptor = unsafe try QUICAcceptor(
            certificateFile: certificateFile, keyFile: keyFile,
            speaking: UnsafeRawPointer(cgrid_http3_protocol()))
    }
}
