private import CGridHTTP3
internal import GridQUIC
package import GridTLS

/// What clients of HTTP/3 are shown, as its files were when they were read.
package struct HTTP3Certificate: Sendable {
    let entrance: QUICFuzzTarget

    /// Reads a certificate and its key, both in PEM.
    ///
    /// - Throws: ``CredentialProblem`` when they cannot be used.
    package init(certificateFile: String, keyFile: String) throws(CredentialProblem) {
        // The table of functions lives for ever.
        entrance = unsafe try QUICFuzzTarget(
            certificateFile: certificateFile, keyFile: keyFile,
            speaking: UnsafeRawPointer(cgrid_http3_protocol()))
    }
}
