package import GridNode

extension SidecarConfiguration {
    /// What all members of a cluster are told; who this node is, where it listens and how it logs is not among it.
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
