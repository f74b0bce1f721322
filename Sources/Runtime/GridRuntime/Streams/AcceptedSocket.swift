private import CGridSystem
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

    /// Makes a connection within the process; the caller owns the descriptor of its other end.
    package static func makePair() throws(SocketError) -> (socket: AcceptedSocket, otherEnd: Int32) {
        var (first, second) = (Int32(-1), Int32(-1))
        // Safe because the call only writes the two numbers.
        if let code = SystemErrorCode(returned: unsafe cgrid_socket_pair(&first, &second)) {
            throw SocketError(code)
        }
        return (AcceptedSocket(owning: first, remoteAddress: nil), second)
    }
}
