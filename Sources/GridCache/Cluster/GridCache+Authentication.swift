internal import GridIdentity
internal import GridLink
internal import GridTLS

extension GridCache {
    /// How members authenticate one another.
    ///
    /// With either method, all traffic is encrypted with TLS 1.3, and a peer without credentials fails
    /// the handshake. The files are read when the member starts, and by
    /// ``GridCache/reloadCredentials()``.
    public enum Authentication: Hashable, Sendable {
        /// No authentication and no encryption: anyone who can connect can read and change everything.
        case none
        /// Mutual TLS with certificates; all files are in PEM format.
        ///
        /// The certificate must be valid for client and server authentication, and have the URI
        /// `gridcache://CLUSTER/MEMBER` as a subject alternative name. A peer's certificate must be signed
        /// by one of the authorities.
        case certificate(file: String, keyFile: String, authoritiesFile: String)
        /// A shared secret of at least 32 characters.
        ///
        /// The file may hold several, one per line: this member presents the first and accepts any of them.
        case sharedSecret(file: String)
    }

    /// Reloads the files of ``Options/authentication``; established connections are unaffected.
    ///
    /// - Throws: ``GridCacheError/invalidOptions(_:)`` when the files are unusable; the member keeps its
    ///   current credentials.
    public func reloadCredentials() throws(GridCacheError) {
        do throws(CredentialProblem) {
            try host.reloadCredentials()
        } catch {
            throw .invalidOptions([error.description])
        }
    }
}

extension GridCache.Options {
    /// The TLS credentials of the node `identity`, or `nil` without authentication.
    ///
    /// - Throws: ``GridCacheError/invalidOptions(_:)`` when the files cannot be used, or belong to another member.
    func credentials(for identity: LinkIdentity) throws(GridCacheError) -> TLSCredentials? {
        let source: CredentialSource
        switch authentication {
        case .none: return nil
        case .certificate(let file, let keyFile, let authoritiesFile):
            source = .certificate(file, key: keyFile, authorities: authoritiesFile)
        case .sharedSecret(let file): source = .secrets(file)
        }
        do throws(CredentialProblem) {
            let member = MemberURI(cluster: identity.cluster, nodeName: identity.node.name)
            return try TLSCredentials(source, for: member)
        } catch {
            throw .invalidOptions([error.description])
        }
    }
}
