package import GridCommands
package import GridIdentity

/// What the operator decides about the port for Redis clients.
package struct RESPServerConfiguration: Hashable, Sendable {
    /// Where clients connect; port 0 lets the system pick, and `nil` leaves only the Unix socket.
    package var bindAddress: NodeAddress?
    /// Where clients of Redis Cluster are told to connect; a wildcard host and port 0 stand for those that are bound.
    package var announcedAddress: NodeAddress?
    /// Where a Unix socket serves Redis clients, if one does; never with TLS.
    package var unixSocketPath: String?
    /// The permissions of that socket.
    package var unixSocketMode = 0o660
    /// Where clients of memcached connect, if any are served.
    package var memcachedAddress: NodeAddress?
    /// Where clients of Sentinel connect, if any are served, and the names by which they may ask for a master.
    package var sentinelAddress: NodeAddress?
    package var sentinelNames = ["mymaster"]
    /// Where the Sentinels send their clients, if not to ``bindAddress``.
    package var sentinelDataAddress: NodeAddress?
    /// Where the node serves Redis clients under the role of a replica, if it does.
    package var replicaAddress: NodeAddress?
    /// Whether clients have to speak TLS.
    var usesTLS = false
    /// How many clients may be connected; further ones get an error and are disconnected.
    package var maximumClientCount: Int
    /// The limit on the kernel's buffers for each client and direction; `nil` lets the kernel size them.
    package var socketBufferByteCount: Int?
    /// The settings that all connections share.
    package var session: SessionConfiguration
    /// The keyspace notifications to publish, until `CONFIG SET` changes them.
    package var keyEvents: KeyEventSelection = []
    /// How many received bytes of a client may wait behind a request that is being carried out.
    package var inputHighWaterByteCount = 256 << 10
    /// How many bytes of unread replies, and of requests behind them, are buffered for one client.
    package var maximumBacklogByteCount = 256 << 20

    /// Makes a configuration.
    ///
    /// - Precondition: `maximumClientCount` is positive.
    package init(
        bindAddress: NodeAddress?, maximumClientCount: Int = 10_000,
        session: SessionConfiguration = SessionConfiguration()
    ) {
        precondition(maximumClientCount > 0, "a server for \(maximumClientCount) clients")
        self.bindAddress = bindAddress
        self.maximumClientCount = maximumClientCount
        self.session = session
    }

    /// The address announced to clients: by default the `bound` one, with `peerHost` in place of a wildcard host.
    func addressForClients(bound: NodeAddress, peerHost: String) -> NodeAddress {
        let hosts = [announcedAddress?.host, bound.host].compactMap { $0 }
        let host = hosts.first { $0 != "0.0.0.0" && $0 != "::" } ?? peerHost
        let port = announcedAddress.flatMap { $0.port == 0 ? nil : $0.port } ?? bound.port
        return NodeAddress(host: host, port: port) ?? bound
    }
}
