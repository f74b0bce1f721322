private import CGridHTTP3
internal import GridQUIC
package import GridTLS

/// What clients of HTTP/3 are shown, as its files were when they were read.
package struct HTTP3Certificate: Sendable {
    let acceptor: QUICAcceptor

    /// Reads a certificate and its key, both in PEM.
    ///
    /// - Throws: ``CredentialProblem`` when they cannot be used.
    package init(certificateFile: String, keyFile: String) throws(CredentialProblem) {
        // The table of functions lives for ever.
        acceptor = unsafe try QUICAcceptor(
            certificateFile: certificateFile, keyFile: keyFile,
            speaking: UnsafeRawPointer(cgrid_http3_protocol()))
    }
}
