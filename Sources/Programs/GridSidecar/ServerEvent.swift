package import GridRuntime

/// Something at the port for Redis clients that an operator should know of.
package enum ServerEvent: Hashable, Sendable {
    /// A connection was closed because its input looks like HTTP, which may be a cross-protocol attack through a browser.
    case crossProtocolRequest(remoteAddress: String)
    /// A connection stays in the listen backlog, because the system refused a descriptor for it.
    case clientNotAccepted(SocketError)
    /// A connection was closed, because the client left more unread than is buffered for it.
    case backlogOverflow(remoteAddress: String, limitInBytes: Int)
    /// A connection was closed, because all clients together exceeded the node's limit on buffers, and this one held the most.
    case evicted(remoteAddress: String, limitInBytes: Int)
}
