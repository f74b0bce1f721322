package import GridIdentity
internal import GridTLS

/// A connected socket that belongs to no loop at the moment.
///
/// A listener makes it, and so does ``TCPStream/detach()``; ``TCPStream/adopt(_:on:)`` takes it, on any loop.
/// A socket that is never adopted is closed when its last reference goes.
package final class AcceptedSocket: Sendable {
    let descriptor: OwnedDescriptor

    /// The peer's IP address; `nil` if the peer disconnected before the address could be read.
    package let remoteAddress: NodeAddress?
    /// The TLS session of the connection, if any, which moves with the socket.
    let session: TLSSession?
    /// The connection's share of the per-address connection limit, if it is counted.
    let place: ConnectionAllowance.Place?

    init(
        owning descriptor: Int32, remoteAddress: NodeAddress?, session: TLSSession? = nil,
        place: ConnectionAllowance.Place? = nil
    ) {
        self.session = session
        self.place = place
        self.descriptor = OwnedDescriptor(owning: descriptor)
        self.remoteAddress = remoteAddress
    }
}
