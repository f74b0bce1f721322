private import GridCollections
package import GridDeterminism
package import GridIdentity

/// What a node proves its membership with, and what it demands of its peers.
///
/// The files are read when it is made, and again when somebody asks for it. Connections that stand keep what they began
/// with.
package final class TLSCredentials: Sendable {
    package let source: CredentialSource
    private let member: MemberURI?
    private let servesClients: Bool
    /// What the files held when they were read last.
    private let current: Locked<TLSContext>

    /// Reads the credentials of `member`; without one nobody looks at the certificate before peers do.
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
    /// - Throws: ``CredentialProblem``, and everything stays as it is.
    package func reload() throws(CredentialProblem) {
        let latest = try TLSContext(source, for: member, servesClients: servesClients)
        current.withLock { $0 = latest }
    }

    /// Uses what `latest` has read, for connections that are made from now on.
    package func adopt(_ latest: TLSCredentials) {
        let context = latest.current.withLock { $0 }
        current.withLock { $0 = context }
    }

    /// When the certificate in use or one of its issuers expires first; `nil` with secrets.
    package var certificateExpiry: WallTime? { current.withLock { $0 }.certificateExpiry }

    /// Begins a connection with the latest credentials.
    package func makeSession(_ side: TLSSession.Side) -> TLSSession {
        TLSSession(current.withLock { $0 }, side)
    }

    /// What another protocol needs to use the same secrets, and a seed that only this node knows.
    package var derivedSecrets: DerivedSecrets { current.withLock { $0 }.derivedSecrets }
}
