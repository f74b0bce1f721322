package import GridDeterminism
package import GridIdentity
package import GridRuntime
package import GridTLS

/// One connection between two members, as ``LinkTransport`` uses it.
///
/// Confined to the thread of its loop. Callbacks are set right after it was made; none of them runs before control returns
/// to the loop.
package protocol PeerStream: AnyObject {
    /// The other end.
    var remoteAddress: NodeAddress? { get }
    /// The nodes that the peer's certificate names; `nil` if it has no certificate, or has not been verified yet.
    var provenNames: [MemberURI]? { get }
    /// The connection's share of the per-address connection limit.
    var place: ConnectionAllowance.Place? { get set }
    /// The longest datagram that can be sent beside the stream; 0 where there are none.
    var maximumDatagramByteCount: Int { get }

    /// Called once when an outbound connection is established, after any authentication.
    var onConnected: (() -> Void)? { get set }
    /// Called with what arrived; the bytes are valid during the call only.
    var onRead: ((Span<UInt8>) -> Void)? { get set }
    /// Called with a datagram that arrived beside the stream.
    var onDatagram: ((Span<UInt8>) -> Void)? { get set }
    /// Called after output was sent, with the number of bytes that still wait.
    var onSent: ((_ queuedByteCount: Int) -> Void)? { get set }
    /// Called once when the connection could not be made or has ended without this side having asked for it.
    var onClosed: ((SocketError?) -> Void)? { get set }

    /// Sends bytes, in order, after all earlier ones.
    func write(_ bytes: [UInt8])
    /// Sends what was written now instead of at the end of the loop's iteration, if the transport can.
    func flush()
    /// Sends an unreliable datagram beside the stream; it may be dropped.
    func writeDatagram(_ bytes: [UInt8])
    /// Ends the connection at once; no callback follows.
    func close()
    /// Ends the connection when everything was sent; ``onClosed`` follows.
    func closeAfterFlush()
    /// Detaches the connection from its loop, so that another loop can adopt it; no callback follows.
    ///
    /// - Throws: ``SocketError``, and the connection remains as it is.
    func handoff() throws(SocketError) -> any HandedOverStream
}

extension PeerStream {
    package func flush() {}
}

/// A connection that belongs to no loop at the moment.
package protocol HandedOverStream: Sendable {
    /// The peer's address; `nil` if the peer disconnected before the address could be read.
    var remoteAddress: NodeAddress? { get }
    /// Serves the connection on `loop`.
    ///
    /// - Throws: ``SocketError`` when it has broken, or the loop is stopping.
    func adopt(on loop: EventLoop) throws(SocketError) -> any PeerStream
}

/// A transport between members, such as TCP or QUIC.
///
/// The simulator performs the effects of a `LinkTable` directly, because a carrier belongs to an event loop with a thread and a
/// real clock. If the core comes to rely on a new guarantee of the transport, that guarantee therefore needs two tests: one in
/// the suite "Contract of a transport", and one for the simulated network.
package protocol Carrier: Sendable {
    var transportProtocol: TransportProtocol { get }
    /// Whether both ends of a connection authenticate each other.
    var provesMembership: Bool { get }
    /// When the certificate that this node shows expires; `nil` when it shows none.
    var certificateExpiry: WallTime? { get }
    /// Reloads the certificate or secret files, for connections that are made from now on.
    ///
    /// - Throws: ``CredentialProblem``, and connections are made as before.
    func reloadCredentials() throws(CredentialProblem)
    /// Claims a port; peers wait until the listener is started.
    ///
    /// - Throws: ``SocketError`` that names the address.
    func listen(at address: NodeAddress) throws(SocketError) -> any PeerListener
    /// Begins to connect to a peer.
    func connect(to address: NodeAddress, on loop: EventLoop, timeout: Duration) -> any PeerStream
}

/// A port that peers connect to; once started, it listens until it is closed or its loop stops, even if no reference to it is kept.
package protocol PeerListener: AnyObject, Sendable {
    /// Where it listens, with the port that the system picked if it was asked to.
    var boundAddress: NodeAddress { get }
    /// Begins to accept connections, on the thread of `loop`.
    ///
    /// - Parameters:
    ///   - loop: the loop that accepts; others may serve the connections.
    ///   - onRefusal: called when the system lacks the resources to accept a connection.
    ///   - onStranger: called with each new connection, which is not authenticated yet.
    /// - Throws: ``SocketError`` when the system refuses; the port is free again then.
    func start(
        on loop: EventLoop, onRefusal: @escaping (SocketError) -> Void,
        onStranger: @escaping (any HandedOverStream) -> Void
    ) throws(SocketError)
    /// Frees the port; connections are not affected.
    func close()
}
