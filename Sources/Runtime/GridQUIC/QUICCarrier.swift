private import GridCollections
package import GridDeterminism
package import GridIdentity
package import GridRuntime
package import GridTLS
package import GridTransport

/// Connects members by QUIC (RFC 9000), for ways that are long or lose packets.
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

    /// Makes a carrier; the first round trip is taken to be as long as `initialRoundTrip`, until one is measured.
    ///
    /// - Throws: ``CredentialProblem`` when the library that QUIC is built on cannot use the files.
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

    /// Begins a connection to `remote`; `nil` stands for a host name, which may lead anywhere.
    private func makeSession(to remote: SocketAddress?, at now: Instant) -> QUICSession {
        makeSession(packetLimit: remote.map(DatagramSocket.limit) ?? 0, at: now)
    }

    /// Begins a connection with the latest credentials, over a way that begins with packets of up to `packetLimit` bytes.
    package func makeSession(packetLimit: Int = .max, at now: Instant) -> QUICSession {
        QUICSession(connectingWith: context, packetLimit: packetLimit, at: now)
    }

    /// Looks at the first datagram of a stranger.
    ///
    /// - Parameters:
    ///   - datagram: what arrived.
    ///   - remote: the address that it came from.
    ///   - mustProveAddress: whether the stranger has to answer a letter first, which a forged address cannot do.
    ///   - packetLimit: the longest packet with which the way back begins.
    ///   - now: the present.
    /// - Returns: what to do.
    package func consider(
        _ datagram: Span<UInt8>, from remote: SocketAddress, mustProveAddress: Bool, packetLimit: Int = .max,
        at now: Instant
    ) -> QUICAnswer {
        context.consider(
            datagram, from: remote, mustProveAddress: mustProveAddress, packetLimit: packetLimit, at: now)
    }
}
