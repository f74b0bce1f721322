import GridAdmin
import GridCache
import GridCacheConfiguration
import GridCacheS3
import GridCommands
import GridConfiguration
import GridNode
import GridReplication
import GridSidecar

// How the operator's settings become what the parts of the program take.

extension SidecarConfiguration {
    /// What the member takes.
    var memberOptions: GridCache.Options {
        var options = GridCache.Options(self)
        options.snapshots.bucketClient = .s3
        return options
    }

    /// What clients of the HTTP port may cost.
    var httpLimits: HTTPLimits {
        var limits = HTTPLimits()
        limits.maximumBodyByteCount = storage.maximumValueByteCount
        return limits
    }

    /// What the port for Redis clients takes, or `nil` when there is to be none.
    var respServerConfiguration: RESPServerConfiguration? {
        guard resp.bindAddress != nil || !resp.unixSocket.isEmpty else { return nil }
        let longest = storage.maximumValueByteCount
        let standard = RESPLimits()
        var session = SessionConfiguration(
            readLevel: replication.readLevel, writeConcern: replication.writeConcern,
            defaultTimeToLive: member.defaultTimeToLive,
            limits: RESPLimits(
                maximumKeptBulkByteCount: longest,
                maximumRequestByteCount: max(standard.maximumRequestByteCount, longest + 1 << 20)),
            isCluster: resp.isCluster)
        session.redirects = resp.redirects
        session.zone = node.zone
        session.keySpaceTimesToLive = Dictionary(
            resp.keySpaceLifetimes.map { ($0.keySpace, $0.value == .zero ? nil : $0.value) },
            uniquingKeysWith: { $1 })
        var server = RESPServerConfiguration(
            bindAddress: resp.bindAddress, maximumClientCount: resp.maximumClientCount, session: session)
        server.announcedAddress = resp.announcedAddress
        server.unixSocketPath = resp.unixSocket.isEmpty ? nil : resp.unixSocket
        server.unixSocketMode = resp.unixSocketMode
        server.memcachedAddress = resp.memcachedAddress
        (server.sentinelAddress, server.sentinelNames) = (resp.sentinelAddress, resp.sentinelNames)
        server.replicaAddress = resp.replicaAddress
        server.maximumBacklogByteCount = resp.maximumBacklogInMebibytes << 20
        server.keyEvents = KeyEventSelection(resp.keyEvents) ?? []
        return server
    }
}
