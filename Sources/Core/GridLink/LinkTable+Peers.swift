import GridCollections
package import GridDeterminism
package import GridIdentity

/// What is known of a link and of the member at its other end.
extension LinkTable {
    /// Whether the connection is there, in any phase.
    package func contains(_ link: LinkID) -> Bool { links.contains(link.key) }

    /// Whether the handshake is done.
    package func isEstablished(_ link: LinkID) -> Bool {
        links.read(link.key) { $0.phase.isEstablished } ?? false
    }

    /// The member at the other end, once the handshake is done.
    package func peer(of link: LinkID) -> NodeID? {
        guard case .established(let node) = links.read(link.key, { $0.phase }) else { return nil }
        return node
    }

    /// The address that the other end is known by.
    package func address(of link: LinkID) -> NodeAddress? {
        links.read(link.key) { $0.address }
    }

    /// The capabilities that both ends of a connection have; empty until the handshake is done.
    package func capabilities(of link: LinkID) -> Capabilities {
        local.capabilities.intersection(links.read(link.key) { $0.capabilities } ?? [])
    }

    /// The capabilities that both this node and the member at `address` have; `nil` without an established connection.
    package func capabilities(at address: NodeAddress) -> Capabilities? {
        usableLink(to: address).flatMap { isEstablished($0) ? capabilities(of: $0) : nil }
    }

    /// How many bytes wait until the member at `address` takes them.
    package func waitingByteCount(to address: NodeAddress) -> Int {
        usableLink(to: address).map { waitingByteCount(of: $0) } ?? 0
    }

    /// Whether there is a connection to `address`, in any phase.
    package func hasLink(to address: NodeAddress) -> Bool { usableLink(to: address) != nil }

    /// Whether a connection to `address` is established.
    package func isConnected(to address: NodeAddress) -> Bool {
        usableLink(to: address).map { isEstablished($0) } ?? false
    }

    /// When the pending handshake with `address` began; `nil` if messages to it are not waiting for one.
    package func handshakeStart(at address: NodeAddress) -> Instant? {
        guard let link = usableLink(to: address), !isEstablished(link) else { return nil }
        return links.read(link.key) { $0.openedAt }
    }
}
