private import GridCollections
package import GridDeterminism
package import GridIdentity

/// The credentials with which a node authenticates itself and verifies its peers.
///
/// The files are read on initialisation and by ``reload()``. Established connections keep the credentials that they began with.
package final class TLSCredentials: Sendable {
    package let source: CredentialSource
    private let member: MemberURI?
    private let servesClients: Bool
    /// The context made from the files when they were last read.
    private let current: Locked<TLSContext>

    /// Reads the credentials, and verifies that a certificate is valid for `member`, unless that is `nil`.
    ///
    /// With `servesClients`, sessions also speak TLS 1.2 and the compatibility mode of TLS 1.3, which members never need.
    ///
    /// - Throws: ``CredentialProblem`` when peers would not accept them.
    package init(_ source: CredentialSource, for member: MemberURI?, servesClients: Bool = false)
        throws(CredentialProblem)
    {
        self.source = source
        self.member = member
        self.servesClients = servesClients
        current = Locked(try TLSContext(source, for: member, servesClients: servesClients))
    }

    /// Reads the files again, for connections that are made from now on.
    ///
    /// - Throws: ``CredentialProblem``, in which case the current credentials stay in use.
    package func reload() throws(CredentialProblem) {
        let latest = try TLSContext(source, for: member, servesClients: servesClients)
        current.withLock { $0 = latest }
    }

    /// Uses what `latest` has read, for connections that are made from now on.
    package func adopt(_ latest: TLSCredentials) {
        let context = latest.current.withLock { $0 }
        current.withLock { $0 = context }
    }

    /// The earliest expiry among the certificate in use and its issuers; `nil` with shared secrets.
    package var certificateExpiry: WallTime? { current.withLock { $0 }.certificateExpiry }

    /// Begins a connection with the latest credentials.
    package func makeSession(_ side: TLSSession.Side) -> TLSSession {
        TLSSession(current.withLock { $0 }, side)
    }

    /// The keys that another protocol needs to use the same secrets, and a seed derived from the credentials.
    package var derivedSecrets: DerivedSecrets { current.withLock { $0 }.derivedSecrets }
}
