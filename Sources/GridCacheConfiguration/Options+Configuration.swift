package import GridCache
package import GridConfiguration
private import GridIdentity
private import GridReplication

extension GridCache.Options {
    /// Makes the options of an embedded member from a configuration of `gridcached`.
    package init(_ configuration: SidecarConfiguration) {
        let (node, network) = (configuration.node, configuration.network)
        self.init()
        memberName = node.name
        clusterName = "\(node.clusterName)"
        listenAddress = "\(node.address)"
        bindAddress = "\(network.bindAddress)"
        seeds = node.seedAddresses.map { "\($0)" }
        zone = node.zone
        minimumInitialMemberCount = node.minimumInitialMemberCount
        transport = network.transport == .quic ? .quic : .tcp
        initialRoundTrip = network.initialRoundTrip
        authentication = Self.authentication(of: configuration)
        isInsecureListeningAllowed = network.isInsecure
        leaveTimeout = node.leaveTimes.timeout
        (hasFixedLeaveTimeout, maximumLeaveTime) = (node.leaveTimeout != nil, node.maximumLeaveTime)
        ioThreadCount = network.threadCount
        maximumConnectionCountPerAddress = network.maximumConnectionCountPerAddress
        memberSettings = configuration.memberSettings
        writeConcern = .init(configuration.replication.writeConcern)
        readLevel = .init(configuration.replication.readLevel)
        snapshots = SnapshotOptions(configuration.snapshot)
    }

    /// How members authenticate each other: by certificate, by shared secret, or not at all.
    private static func authentication(of configuration: SidecarConfiguration) -> GridCache.Authentication {
        let network = configuration.network
        if network.hasCertificate {
            return .certificate(
                file: network.certificateFile, keyFile: network.keyFile,
                authoritiesFile: network.authoritiesFile)
        }
        return network.secretFile.isEmpty ? .none : .sharedSecret(file: network.secretFile)
    }
}

extension SnapshotOptions {
    fileprivate init(_ settings: SidecarConfiguration.Snapshot) {
        self.init()
        (url, sourceURL, sourceID) = (settings.url, settings.sourceURL, settings.sourceID)
        (interval, maximumAge, keptCount) = (settings.interval, settings.maximumAge, settings.keptCount)
        maximumHeldCount = settings.maximumHeldCount
        (bytesPerSecond, shutdownTimeout) = (settings.mebibytesPerSecond << 20, settings.shutdownTimeout)
        (endpoint, region) = (settings.endpoint, settings.region)
        (usesPathStyle, credentialsFile) = (settings.usesPathStyle, settings.credentialsFile)
        authoritiesFile = settings.authoritiesFile
    }
}
