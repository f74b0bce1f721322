import GridIdentity
import GridTransport

extension LogEvent {
    /// The line for a peer that is set to another transport than this node.
    init(_ peer: ForeignPeer) {
        self = LogEvent(.warn, "link.other_transport").with("address", peer.address)
            .with("transport", Self.name(of: peer.ownProtocol))
            .with("peer_transport", Self.name(of: peer.peerProtocol))
            .with("remedy", "not joined: set network.type to the same value on all nodes")
    }

    /// The value of `network.type`.
    private static func name(of transport: TransportProtocol) -> String {
        switch transport {
        case .tcp: "tcp"
        case .quic: "quic"
        }
    }
}
