internal import GridTLS
internal import GridTransport

#if QUIC && os(Linux)
    internal import GridQUIC
#endif

extension GridCache.Options {
    /// What connects the member with others.
    ///
    /// - Throws: ``GridCacheError/invalidOptions(_:)`` when the transport is missing from this build, or cannot use the
    ///   credentials.
    func carrier(with credentials: TLSCredentials?) throws(GridCacheError) -> any Carrier {
        switch transport {
        case .tcp: return TCPCarrier(credentials: credentials)
        case .quic:
            #if QUIC && os(Linux)
                guard let credentials else {
                    throw .invalidOptions(["QUIC is always encrypted: set authentication as well"])
                }
                do throws(CredentialProblem) {
                    return try QUICCarrier(credentials: credentials, initialRoundTrip: initialRoundTrip)
                } catch {
                    throw .invalidOptions([error.description])
                }
            #else
                throw .invalidOptions([
                    "this program was built without the QUIC trait; rebuild it on Linux with the trait, or use TCP"
                ])
            #endif
        }
    }
}
