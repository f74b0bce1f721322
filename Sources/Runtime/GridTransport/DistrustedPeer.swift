package import GridIdentity
package import GridTLS

/// The other end of a connection that failed because one side does not trust the other.
package struct DistrustedPeer: Hashable, Sendable {
    package let failure: TLSFailure
    /// The address that this node connected to, or the source address of an inbound connection.
    package let address: NodeAddress?
    /// Whether the connection was inbound.
    package let hasConnected: Bool

    package init(failure: TLSFailure, address: NodeAddress?, hasConnected: Bool) {
        self.failure = failure
        self.address = address
        self.hasConnected = hasConnected
    }
}
