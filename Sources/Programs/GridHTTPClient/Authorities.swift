private import COpenSSL

/// CA certificates that are parsed once for all connections of the process.
///
/// Parsing a system's bundle costs far more CPU than a request. libcurl keeps the result for one handle only, and not at all if
/// it also has a folder of certificates, as on Debian.
///
/// Memory safety: the store lives as long as this object, and a context in which it is installed holds a reference of its own.
///
/// Sendable because nothing here changes the store once it is loaded, and OpenSSL locks it for its lookups.
@safe final class Authorities: @unchecked Sendable {
    /// Whether libcurl uses the OpenSSL that this program is linked with, so that its contexts can be touched.
    static let isSupported = Transfer.build.tls.hasPrefix("OpenSSL/\(OPENSSL_version_major()).")

    private let store: OpaquePointer

    /// Loads the certificates; `nil` when neither the file nor the folder can be used.
    init?(file: String?, folder: String?) {
        guard let store = unsafe X509_STORE_new() else { return nil }
        // As in libcurl, an intermediate certificate can be trusted without its root.
        unsafe X509_STORE_set_flags(store, UInt(X509_V_FLAG_PARTIAL_CHAIN | X509_V_FLAG_TRUSTED_FIRST))
        let hasFile = file.map { unsafe X509_STORE_load_file(store, $0) == 1 } ?? false
        let hasFolder = folder.map { unsafe X509_STORE_load_path(store, $0) == 1 } ?? false
        ERR_clear_error()
        guard hasFile || hasFolder else {
            unsafe X509_STORE_free(store)
            return nil
        }
        unsafe self.store = store
    }

    deinit { unsafe X509_STORE_free(store) }

    /// Has an `SSL_CTX` verify servers with these certificates alone; returns whether it will.
    func install(in context: UnsafeMutableRawPointer) -> Bool {
        unsafe SSL_CTX_ctrl(
            OpaquePointer(context), SSL_CTRL_SET_VERIFY_CERT_STORE, 1, UnsafeMutableRawPointer(store)) == 1
    }
}
