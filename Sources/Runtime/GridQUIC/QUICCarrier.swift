private import GridCollections
package import GridDeterminism
package import GridIdentity
package import GridRuntime
package import GridTLS
package import GridTransport

/// Connects members by QUIC (RFC 9000), for network paths with high latency or packet loss.
///
/// Each connection has a UDP socket of its own on both sides, so it can be handed from loop to loop as one of TCP can.
///
/// Each connection has one bidirectional stream, because ngtcp2 0.12 never returns credit for unidirectional ones. One
/// connection per pair of nodes would make probes share a thread and a congestion window with transfers. The TLS library is
/// GnuTLS, because the OpenSSL of Debian 12 has no QUIC.
package final class QUICCarrier: Carrier {
    package var transportProtocol: TransportProtocol { .quic }

    private let credentials: TLSCredentials
    private let initialRoundTrip: Duration
    private let current: Locked<QUICContext>

    /// Makes a carrier that assumes a round-trip time of `initialRoundTrip` until it has measured one.
    ///
    /// - Throws: ``CredentialProblem`` when GnuTLS cannot use the files.
    package init(
        credentials: TLSCredentials, initialRoundTrip: Duration = .milliseconds(20)
    ) throws(CredentialProblem) {
        self.credentials = credentials
        self.initialRoundTrip = initialRoundTrip
        current = Locked(try QUICContext(credentials, initialRoundTrip: initialRoundTrip))
    }

    private var context: QUICContext { current.withLock { $0 } }

    package var provesMembership: Bool { true }

    package var certificateExpiry: WallTime? { credentials.certificateExpiry }

    package func reloadCredentials() throws(CredentialProblem) {
        try credentials.reload()
        let latest = try QUICContext(credentials, initialRoundTrip: initialRoundTrip)
        current.withLock { $0 = latest }
    }

    package func listen(at address: NodeAddress) throws(SocketError) -> any PeerListener {
        QUICListener(try DatagramSocket.listening(at: address), for: self)
    }

    package func connect(to address: NodeAddress, on loop: EventLoop, timeout: Duration) -> any PeerStream {
        let session = makeSession(to: SocketAddress(literal: address), at: loop.now)
        let stream = QUICStream(session, on: loop, to: address)
        stream.connect(
            by: AddressSearch(until: loop.now + timeout, lookUp: loop.lookUp) { [self] address, now in
                makeSession(to: address, at: now)
            })
        return stream
    }

    /// Makes a client session for `remote`, which is `nil` for an unresolved host name, whose packet size limit is unknown.
    private func makeSession(to remote: SocketAddress?, at now: Instant) -> QUICSession {
        makeSession(packetLimit: remote.map(DatagramSocket.limit) ?? 0, at: now)
    }

    /// Makes a client session with the latest credentials; `packetLimit` is the largest packet that the path's first hop takes.
    package func makeSession(packetLimit: Int = .max, at now: Instant) -> QUICSession {
        QUICSession(connectingWith: context, packetLimit: packetLimit, at: now)
    }

    /// Handles a datagram that belongs to no connection.
    ///
    /// - Parameters:
    ///   - datagram: the received datagram.
    ///   - remote: the sender's address.
    ///   - local: the address that it was sent to, which keeps the stateless resets of members with one secret apart.
    ///   - mustProveAddress: whether the sender must first answer a QUIC Retry packet, which it cannot do from a forged address.
    ///   - packetLimit: the largest packet that the first hop of the path to the sender takes.
    ///   - now: the current time.
    /// - Returns: the action that the caller must take.
    package func consider(
        _ datagram: Span<UInt8>, from remote: SocketAddress, to local: SocketAddress? = nil,
        mustProveAddress: Bool, packetLimit: Int = .max,
        at now: Instant
    ) -> QUICAnswer {
        context.consider(
            datagram, from: remote, to: local, mustProveAddress: mustProveAddress, packetLimit: packetLimit,
            at: now)
    }
}
