import GridConfiguration
import GridIdentity
import GridNode
import GridRuntime
import GridStore

/// The settings that a reload applies and that clients can change too.
///
/// A reload compares them with those that it has read last, so that it undoes no change of a client.
struct LiveSettings: Sendable {
    var logLevel: LogLevel
    var maximumClientCount: Int
    var evictionPolicy: EvictionPolicy
    var memoryLimitInBytes: Int

    init(of configuration: SidecarConfiguration) {
        logLevel = configuration.log.level
        maximumClientCount = configuration.resp.maximumClientCount
        evictionPolicy = configuration.member.evictionPolicy
        memoryLimitInBytes = configuration.storage.memoryLimitInBytes
    }
}
