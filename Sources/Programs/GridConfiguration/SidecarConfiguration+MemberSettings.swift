package import GridNode

extension SidecarConfiguration {
    /// The settings of the member itself, without the node's identity, listen addresses and logging.
    package var memberSettings: MemberSettings {
        var settings = member
        settings.membership = membership.parameters
        settings.dataPlane.handoffBytesPerSecond = replication.handoffMebibytesPerSecond << 20
        settings.memoryLimitInBytes = storage.memoryLimitInBytes
        settings.shardCount = storage.shardCount
        settings.maximumValueByteCount = storage.maximumValueByteCount
        settings.compressionThresholdInBytes =
            storage.compresses ? storage.compressionThresholdInBytes : nil
        return settings
    }
}
