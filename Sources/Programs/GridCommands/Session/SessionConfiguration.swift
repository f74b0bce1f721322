private import CGridLua
package import GridIdentity
package import GridReplication

/// What the operator decides for all client connections.
package struct SessionConfiguration: Hashable, Sendable {
    package var dialect = ClientDialect.redis
    /// How many owners must answer a read.
    package var readLevel: ReadLevel
    /// How many copies of a write must exist before it is acknowledged.
    package var writeConcern: WriteConcern
    /// The TTL of values that are stored without one, or `nil` if they do not expire.
    package var defaultTimeToLive: Duration?
    /// Overrides of ``defaultTimeToLive``, by database number.
    package var keySpaceTimesToLive: [UInt8: Duration?] = [:]
    /// The database of memcached clients.
    package var itemKeySpace = KeySpace.zero
    package var limits: RESPLimits
    /// The amount of unsent output at which the session stops taking requests until the client reads.
    package var outputHighWaterByteCount: Int
    /// The most bytes of values that one command may be answered with.
    package var maximumReplyByteCount: Int
    /// The most bytes that the copies of one published message may take, of which each other member gets one.
    package var maximumBroadcastByteCount = Int.max
    /// Whether clients of Redis Cluster are told which node owns which keys.
    package var isCluster: Bool
    /// Whether cluster clients get `MOVED` when their slot map is out of date.
    package var redirects = false
    /// Whether the client has come to the port at which the node calls itself a replica.
    package var isReplicaPort = false
    /// The node's zone; empty if it has none.
    package var zone = ""
    /// How much CPU time the scripts of one command may take.
    package var scriptTimeLimitInMilliseconds: Int32 = Int32(CGRID_LUA_TIME_LIMIT_IN_MILLISECONDS)
    /// The Redis version reported to clients, some of which enable features by it.
    package var advertisedRedisVersion: String

    /// Makes a configuration.
    ///
    /// - Precondition: a default TTL is positive, and so are the byte counts.
    package init(
        readLevel: ReadLevel = .one, writeConcern: WriteConcern = .one, defaultTimeToLive: Duration? = nil,
        limits: RESPLimits = RESPLimits(), outputHighWaterByteCount: Int = 1 << 20,
        maximumReplyByteCount: Int = 512 << 20, isCluster: Bool = false,
        advertisedRedisVersion: String = "7.4.0"
    ) {
        precondition(
            defaultTimeToLive ?? .seconds(1) > .zero,
            "a default life time is not positive: \(defaultTimeToLive ?? .zero)")
        precondition(
            outputHighWaterByteCount > 0, "a high-water mark is not positive: \(outputHighWaterByteCount)")
        precondition(
            maximumReplyByteCount > 0, "a limit of replies is not positive: \(maximumReplyByteCount)")
        self.readLevel = readLevel
        self.writeConcern = writeConcern
        self.defaultTimeToLive = defaultTimeToLive
        self.limits = limits
        self.outputHighWaterByteCount = outputHighWaterByteCount
        self.maximumReplyByteCount = maximumReplyByteCount
        self.isCluster = isCluster
        self.advertisedRedisVersion = advertisedRedisVersion
    }
}
