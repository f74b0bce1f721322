package import GridIdentity

/// The description of itself that a node sends in the handshake.
package struct LinkIdentity: Hashable, Sendable {
    package let cluster: ClusterName
    package let node: NodeID
    /// Where peers reach the node: the address that others know it by, not the one of the socket.
    package let address: NodeAddress
    /// The settings that must be equal on this node and its peers.
    package let settings: SharedSettings
    /// What the node understands.
    package let capabilities: Capabilities

    package init(
        cluster: ClusterName, node: NodeID, address: NodeAddress, settings: SharedSettings,
        capabilities: Capabilities = .current
    ) {
        self.cluster = cluster
        self.node = node
        self.address = address
        self.settings = settings
        self.capabilities = capabilities
    }

    /// A copy with the identity `node`, for when this node takes a new epoch.
    func renewed(as node: NodeID) -> LinkIdentity {
        LinkIdentity(
            cluster: cluster, node: node, address: address, settings: settings, capabilities: capabilities)
    }
}

/// The protocol that two members speak on a connection.
///
/// A different major version is refused. A newer minor version is accepted: it may append fields to messages.
/// Which kinds of frames a peer is sent depends on its ``GridIdentity/Capabilities``, not on the minor version.
package struct ProtocolVersion: Hashable, Sendable {
    package let major: UInt16
    package let minor: UInt16

    package init(major: UInt16, minor: UInt16) {
        self.major = major
        self.minor = minor
    }

    /// What this code speaks.
    package static let current = ProtocolVersion(major: 1, minor: 2)
}
