package import GridIdentity

/// A peer that refuses this node's transport protocol but accepts the other one.
///
/// Such a peer refuses connections exactly as a machine without a member does, so an operator could not otherwise tell the two apart.
package struct ForeignPeer: Hashable, Sendable {
    /// Where connections of this node were refused.
    package let address: NodeAddress
    /// The protocol that this node uses.
    package let ownProtocol: TransportProtocol
    /// The protocol that the peer accepts.
    package let peerProtocol: TransportProtocol

    package init(address: NodeAddress, ownProtocol: TransportProtocol, peerProtocol: TransportProtocol) {
        self.address = address
        self.ownProtocol = ownProtocol
        self.peerProtocol = peerProtocol
    }
}
