package import GridIdentity
package import GridNode
import GridSnapshot
package import GridSnapshotFormat
package import GridStore
package import GridTransport

/// The configuration of a running node: that of the protocols and the store, plus threads and sockets.
package struct RuntimeConfiguration: Sendable {
    package var node: NodeConfiguration
    package var store: StoreConfiguration
    /// The transport between members: TCP or QUIC.
    package var carrier: any Carrier = TCPCarrier()
    /// Where the node listens; port 0 lets the system pick.
    package var bindAddress: NodeAddress
    /// Members to contact first; the node's own address among them is skipped.
    package var seeds: [NodeAddress] = []
    /// How many I/O loops serve data, each on a thread of its own; membership has another one.
    package var loopCount: Int
    /// How many connections of peers one address may have to this node.
    package var maximumConnectionCountPerAddress = 1_024
    /// If not, the connection of every other member is closed after its hello.
    package var admitsMembers = true
    /// How far ahead another node's clock may be.
    package var maximumClockOffset: Duration = .milliseconds(500)
    /// `nil` when the node neither saves nor restores.
    package var snapshots: SnapshotConfiguration?

    /// Whether the node is named after the port, so that a port which the system picks changes the name.
    package var isNameDerived = false

    package init(node: NodeConfiguration, store: StoreConfiguration, bindAddress: NodeAddress, loopCount: Int)
    {
        self.node = node
        self.store = store
        self.bindAddress = bindAddress
        self.loopCount = loopCount
    }
}
