import GridAdmin
import GridCache
import GridCacheConfiguration
import GridCacheS3
import GridCommands
import GridConfiguration
import GridIdentity
import GridNode
import GridReplication
import GridSidecar

// Converts the operator's settings into the options of the program's components.

extension SidecarConfiguration {
    /// The options of the cache member.
    var memberOptions: GridCache.Options {
        var options = GridCache.Options(self)
        options.snapshots.bucketClient = .s3
        return options
    }

    /// The limits of the HTTP port.
    var httpLimits: HTTPLimits {
        var limits = HTTPLimits()
        limits.maximumBodyByteCount = storage.maximumValueByteCount
        limits.socketBufferByteCount = ClientMemory(self).socketBufferByteCount
        return limits
    }

    /// The configuration of the Redis port, or `nil` when it is disabled.
    var respServerConfiguration: RESPServerConfiguration? {
        guard resp.bindAddress != nil || !resp.unixSocket.isEmpty else { return nil }
        let longest = storage.maximumValueByteCount
        let fitting = ClientMemory(self).messageByteCount ?? .max
        let requestByteCount = max(RESPLimits().maximumRequestByteCount, longest + 1 << 20)
        var session = SessionConfiguration(
            readLevel: replication.readLevel, writeConcern: replication.writeConcern,
            defaultTimeToLive: member.defaultTimeToLive,
            limits: RESPLimits(
                maximumKeptBulkByteCount: longest,
                maximumRequestByteCount: min(requestByteCount, fitting)),
            isCluster: resp.isCluster)
        session.maximumReplyByteCount = min(session.maximumReplyByteCount, fitting)
        session.maximumBroadcastByteCount = ClientMemory(self).broadcastByteCount ?? .max
        session.redirects = resp.redirects
        session.zone = node.zone
        session.itemKeySpace = KeySpace.all[resp.memcachedDatabase]
        session.keySpaceTimesToLive = Dictionary(
            resp.keySpaceLifetimes.map { ($0.keySpace, $0.value == .zero ? nil : $0.value) },
            uniquingKeysWith: { $1 })
        var server = RESPServerConfiguration(
            bindAddress: resp.bindAddress, maximumClientCount: resp.maximumClientCount, session: session)
        server.socketBufferByteCount = ClientMemory(self).socketBufferByteCount
        server.announcedAddress = resp.announcedAddress
        server.unixSocketPath = resp.unixSocket.isEmpty ? nil : resp.unixSocket
        server.unixSocketMode = resp.unixSocketMode
        server.memcachedAddress = resp.memcachedAddress
        (server.sentinelAddress, server.sentinelNames) = (resp.sentinelAddress, resp.sentinelNames)
        server.sentinelDataAddress = resp.sentinelDataAddress
        server.replicaAddress = resp.replicaAddress
        server.maximumBacklogByteCount = resp.maximumBacklogInMebibytes << 20
        server.keyEvents = KeyEventSelection(resp.keyEvents) ?? []
        return server
    }
}
