package import GridIdentity

/// Something about a connection that its operator should know; the driver passes it on and does nothing about it.
package struct LinkReport: Hashable, Sendable {
    /// What is wrong.
    package enum Trouble: Hashable, Sendable {
        /// The peer turned this node down.
        case refusedByPeer(RefusalNotice)
        /// The peer accepted this node, but this node refused the peer's welcome.
        case refusedPeer(LinkRefusal)
        /// The peer sent bytes that violate the protocol; the connection was closed.
        case damaged
    }

    package let trouble: Trouble
    /// The address that the peer is known by.
    package let address: NodeAddress
    /// The cluster that this node belongs to.
    package let cluster: ClusterName
    /// The settings that differ, if they are the reason and the peer has sent its own.
    package let conflict: SettingsConflict?

    package init(
        _ trouble: Trouble, address: NodeAddress, cluster: ClusterName, conflict: SettingsConflict? = nil
    ) {
        self.trouble = trouble
        self.address = address
        self.cluster = cluster
        self.conflict = conflict
    }
}
