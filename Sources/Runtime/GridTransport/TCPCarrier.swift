package import GridDeterminism
package import GridIdentity
package import GridRuntime
package import GridTLS

/// Connects members by TCP, encrypted where there are credentials.
package struct TCPCarrier: Carrier {
    package var transportProtocol: TransportProtocol { .tcp }

    /// The credentials for TLS; `nil` if connections are neither authenticated nor encrypted.
    private let credentials: TLSCredentials?

    package init(credentials: TLSCredentials? = nil) {
        self.credentials = credentials
    }

    package var provesMembership: Bool { credentials != nil }

    package var certificateExpiry: WallTime? { credentials?.certificateExpiry }

    package func reloadCredentials() throws(CredentialProblem) { try credentials?.reload() }

    package func listen(at address: NodeAddress) throws(SocketError) -> any PeerListener {
        Listener(try TCPListener(binding: address), credentials)
    }

    package func connect(to address: NodeAddress, on loop: EventLoop, timeout: Duration) -> any PeerStream {
        TCPStream.connect(
            to: address, on: loop, timeout: timeout, securedBy: credentials?.makeSession(.connecting))
    }

    private final class Listener: PeerListener {
        private let listener: TCPListener
        private let credentials: TLSCredentials?

        var boundAddress: NodeAddress { listener.boundAddress }

        init(_ listener: TCPListener, _ credentials: TLSCredentials?) {
            self.listener = listener
            self.credentials = credentials
        }

        func start(
            on loop: EventLoop, onRefusal: @escaping (SocketError) -> Void,
            onStranger: @escaping (any HandedOverStream) -> Void
        ) throws(SocketError) {
            let credentials = credentials
            listener.onRefusal = onRefusal
            try listener.start(on: loop) { socket in
                onStranger(Stranger(socket: socket, session: credentials?.makeSession(.accepting)))
            }
        }

        func close() { listener.close() }
    }

    /// A new inbound connection, with the TLS session that its first loop is to use.
    private struct Stranger: HandedOverStream {
        let socket: AcceptedSocket
        let session: TLSSession?

        var remoteAddress: NodeAddress? { socket.remoteAddress }

        func adopt(on loop: EventLoop) throws(SocketError) -> any PeerStream {
            try TCPStream.adopt(socket, on: loop, securedBy: session)
        }
    }
}

extension AcceptedSocket: HandedOverStream {
    package func adopt(on loop: EventLoop) throws(SocketError) -> any PeerStream {
        try TCPStream.adopt(self, on: loop)
    }
}

extension TCPStream: PeerStream {
    package var maximumDatagramByteCount: Int { 0 }
    package var onDatagram: ((Span<UInt8>) -> Void)? {
        get { nil }
        // TCP has no datagrams, so the callback is never called.
        set { _ = newValue }
    }

    package func writeDatagram(_ bytes: [UInt8]) {
        preconditionFailure("a datagram of \(bytes.count) bytes over TCP, which has offered none")
    }

    package func handoff() throws(SocketError) -> any HandedOverStream { try detach() }
}
