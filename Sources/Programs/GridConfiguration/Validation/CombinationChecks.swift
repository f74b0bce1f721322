private import GridIdentity
private import GridMembership
import GridNode
private import GridStore

/// Checks that the settings, each valid on its own, are consistent with each other.
struct CombinationChecks {
    private(set) var problems: [ConfigurationProblem] = []
    private(set) var warnings: [ConfigurationProblem] = []
    private let configuration: SidecarConfiguration

    init(_ configuration: SidecarConfiguration) {
        self.configuration = configuration
    }

    mutating func run() {
        checkAddresses()
        checkInitialMembers()
        checkProof()
        checkClientCertificate()
        checkExposure()
        checkHTTP3()
        checkSnapshots()
        checkNearCache()
        runShared()
    }

    /// Runs only the checks that apply to all members, and none of the host-specific ones.
    mutating func runShared() {
        checkMembership()
        checkOperations()
        checkStorage()
    }

    // MARK: Addresses

    private mutating func checkAddresses() {
        let node = configuration.node
        let bound = configuration.network.bindAddress
        if node.address.isWildcard {
            reject("local_address") {
                "\($0[0]) is a wildcard, which peers cannot connect to; use this host's address, and put the "
                    + "wildcard in network.bind_addr"
            }
        }
        if (node.address.port == 0) != (bound.port == 0) {
            reject("local_address", "network.bind_addr") {
                "\($0[0]) and \($0[1]) must both use port 0, or neither"
            }
        }
        if node.address.port == 0, configuration.origin(of: "local_node_id") == .standard {
            reject("local_address") { "\($0[0]) uses port 0, so local_node_id must be set" }
        }
        if let seed = node.seedAddresses.first(where: \.isWildcard) {
            reject("seed_addrs") { _ in "\(seed) in seed_addrs is a wildcard; use the seed's own address" }
        }
        if node.address.isLoopback, let seed = node.seedAddresses.first(where: { !$0.isLoopback }) {
            warn("seed_addrs", "local_address") {
                "\(seed) in seed_addrs may be another host, from which \($0[1]) cannot be reached"
            }
        }
        checkPorts()
        checkFamilies()
    }

    /// Peers, redirected clients and probes use the family of the node's own address.
    private mutating func checkFamilies() {
        guard configuration.node.address.host.contains(":") else { return }
        let listeners =
            [("network.bind_addr", configuration.network.bindAddress)] + clientPorts
            + [
                ("http.bind_addr", configuration.http.bindAddress),
                ("http.h3.bind_addr", configuration.http.http3Address),
            ]
        for case (let setting, let address?) in listeners where address.host == "0.0.0.0" {
            warn(setting, "local_address") {
                "\($0[0]) takes only IPv4, but \($0[1]) is IPv6; write [::]:\(address.port), which takes both"
            }
        }
    }

    private mutating func checkInitialMembers() {
        let maximum = configuration.membership.parameters.maximumMemberCount
        guard configuration.node.minimumInitialMemberCount > maximum else { return }
        reject("min_initial_members", "membership.max_members") {
            "\($0[0]) is more than \($0[1]), so the node would never be ready"
        }
    }

    private var clientPorts: [(String, NodeAddress?)] {
        [
            ("resp.bind_addr", configuration.resp.bindAddress),
            ("resp.memcached_addr", configuration.resp.memcachedAddress),
            ("resp.sentinel_addr", configuration.resp.sentinelAddress),
            ("resp.sentinel_data_addr", configuration.resp.sentinelDataAddress),
            ("resp.replica_addr", configuration.resp.replicaAddress),
        ]
    }

    private mutating func checkPorts() {
        let ports =
            [(listeningSetting, configuration.network.bindAddress)] + clientPorts
            + [("http.bind_addr", configuration.http.bindAddress)]
        for (setting, address) in clientPorts where address != nil && configuration.resp.bindAddress == nil {
            reject(setting) { "\($0[0]) has no effect while resp.bind_addr is off" }
        }
        if configuration.resp.sentinelAddress != nil, configuration.resp.sentinelNames.isEmpty {
            reject("resp.sentinel_addr") { "\($0[0]) requires at least one name in resp.sentinel_names" }
        }
        if configuration.resp.isCluster, configuration.resp.bindAddress == nil,
            !configuration.resp.unixSocket.isEmpty
        {
            reject("resp.cluster") {
                "\($0[0]) requires resp.bind_addr, because cluster clients connect over TCP"
            }
        }
        if configuration.resp.announcedAddress != nil, !configuration.resp.isCluster,
            configuration.resp.sentinelAddress == nil
        {
            warn("resp.announce_addr") { "\($0[0]) has no effect without resp.cluster or resp.sentinel_addr" }
        }
        for (index, port) in ports.enumerated() {
            guard let address = port.1, address.port != 0 else { continue }
            for other in ports[..<index] where other.1?.port == address.port {
                reject(port.0, other.0) { "\($0[0]) and \($0[1]) must have different ports" }
            }
        }
    }

    /// The setting that decides where the node listens for peers.
    private var listeningSetting: String {
        configuration.origin(of: "network.bind_addr") == .standard ? "local_address" : "network.bind_addr"
    }

    /// A certificate requires its key, and CA certificates to verify peers.
    private mutating func checkProof() {
        let network = configuration.network
        let files = [
            ("network.tls.ca_file", network.authoritiesFile),
            ("network.tls.certificate_file", network.certificateFile),
            ("network.tls.key_file", network.keyFile),
        ]
        let missing = files.filter(\.1.isEmpty).map(\.0)
        if let present = files.first(where: { !$0.1.isEmpty }), !missing.isEmpty {
            reject(present.0) { "\($0[0]) requires \(missing.joined(separator: " and "))" }
        }
        if network.transport == .quic, !network.authenticatesPeers, missing.count == files.count {
            reject("network.type") {
                "\($0[0]) is always encrypted: set network.secret_file or network.tls as well"
            }
        }
        if network.hasCertificate, !network.secretFile.isEmpty {
            warn("network.secret_file") {
                "\($0[0]) is ignored, because peers authenticate with certificates"
            }
        }
    }

    /// The client port's certificate and key require each other, and verifying client certificates requires both.
    private mutating func checkClientCertificate() {
        let resp = configuration.resp
        let files = [
            ("resp.tls.certificate_file", resp.certificateFile), ("resp.tls.key_file", resp.keyFile),
        ]
        let missing = files.filter(\.1.isEmpty).map(\.0)
        let present = (files + [("resp.tls.ca_file", resp.authoritiesFile)]).first { !$0.1.isEmpty }
        guard let present, !missing.isEmpty else { return }
        reject(present.0) { "\($0[0]) requires \(missing.joined(separator: " and "))" }
    }

    /// Rejects unauthenticated listeners on non-loopback addresses, unless `insecure` is set.
    private mutating func checkExposure() {
        guard !configuration.network.isInsecure else { return }
        let danger = "anyone who can connect could read and modify the cache"
        if !configuration.network.bindAddress.isLoopback, !configuration.network.authenticatesPeers {
            reject(listeningSetting) {
                "\($0[0]) is not a loopback address, and peers are not authenticated: \(danger); set "
                    + "network.secret_file or network.tls, or listen on 127.0.0.1, or set insecure to true if the "
                    + "network is trusted"
            }
        } else if !configuration.admitsMembers, !configuration.node.seedAddresses.isEmpty {
            reject("seed_addrs") {
                "\($0[0]) makes a cluster whose clients are authenticated but whose peers are not: any local process "
                    + "could join and read the cache; set network.secret_file or network.tls, or set insecure to true"
            }
        }
        for case (let setting, let address?) in clientPorts
        where !address.isLoopback && configuration.resp.usersFile.isEmpty
            && configuration.resp.authoritiesFile.isEmpty
        {
            reject(setting) {
                "\($0[0]) is not a loopback address, and clients are not authenticated: \(danger); set resp.users_file, or "
                    + "listen on 127.0.0.1, or set insecure to true if the network is trusted"
            }
        }
        guard configuration.http.tokenFile.isEmpty else { return }
        let ports = [
            ("http.bind_addr", configuration.http.bindAddress),
            ("http.h3.bind_addr", configuration.http.http3Address),
        ]
        for case (let setting, let operators?) in ports where !operators.isLoopback {
            reject(setting) {
                "\($0[0]) is not a loopback address, and no token is required: \(danger); set http.token_file, or "
                    + "listen on 127.0.0.1, or set insecure to true if the network is trusted"
            }
        }
    }

    /// HTTP/3 is always encrypted, and serves what the port for HTTP serves.
    private mutating func checkHTTP3() {
        let http = configuration.http
        guard let address = http.http3Address else { return }
        if http.bindAddress == nil {
            reject("http.h3.bind_addr") { "\($0[0]) has no effect while http.bind_addr is off" }
        }
        if http.certificateFile.isEmpty || http.keyFile.isEmpty {
            reject("http.h3.bind_addr") {
                "\($0[0]) is always encrypted: set http.h3.certificate_file and http.h3.key_file as well"
            }
        }
        // HTTP/3 uses UDP, so only the QUIC peer port can conflict with it; all other ports use TCP.
        let peers = configuration.network
        if peers.transport == .quic, address.port != 0, address.port == peers.bindAddress.port {
            reject("http.h3.bind_addr", listeningSetting) {
                "\($0[0]) and \($0[1]) must have different ports"
            }
        }
    }

    // MARK: Times

    private mutating func checkMembership() {
        let times = configuration.membership.parameters
        if times.failureTimeout > times.probeInterval {
            reject("failure_timeout", "probe_interval") {
                "\($0[0]) is longer than \($0[1]), but a probe must end before the next one begins"
            }
        }
        if times.failureTimeout < times.minimumProbeTimeout {
            reject("failure_timeout", "membership.min_probe_timeout") {
                "\($0[0]) is shorter than \($0[1]); raise the first or lower the "
                    + "second"
            }
        }
        if times.suspicionTimeout < times.probeInterval {
            reject("suspect_timeout", "probe_interval") {
                "\($0[0]) is shorter than \($0[1]), which leaves a suspected member no time to answer"
            }
        }
        if times.gossipInterval > times.suspicionTimeout {
            reject("gossip_interval", "suspect_timeout") {
                "\($0[0]) is longer than \($0[1]), so a suspected member could not refute in time"
            }
        }
        if times.reconnectInterval > times.maximumReconnectInterval {
            reject("membership.reconnect_interval", "membership.max_reconnect_interval") {
                "\($0[0]) is longer than \($0[1]), its upper limit"
            }
        }
        if times.holdDown > times.maximumHoldDown {
            reject("membership.hold_down", "membership.max_hold_down") {
                "\($0[0]) is longer than \($0[1]), its upper limit"
            }
        }
    }

    private mutating func checkOperations() {
        let member = configuration.member
        if member.dataPlane.batchWindow >= member.dataPlane.writeTimeout {
            reject("batch_window", "write_timeout") {
                "\($0[0]) is not shorter than \($0[1]), so writes would fail before they are sent"
            }
        }
    }

    private mutating func checkNearCache() {
        guard configuration.member.readsFromPrimary, configuration.member.nearCache.capacity > 0 else {
            return
        }
        warn("near_cache_size", "read_from_primary") { "\($0[0]) has no effect with \($0[1])" }
    }

    // MARK: Storage

    private mutating func checkStorage() {
        let storage = configuration.storage
        let largestShare = StoreConfiguration.maximumShardByteCount >> 20
        if storage.memoryLimitInMebibytes > largestShare * storage.shardCount {
            var count = storage.shardCount
            while storage.memoryLimitInMebibytes > largestShare * count { count *= 2 }
            reject("storage.max_memory_mb", "storage.shard_count") {
                "\($0[0]) is more than \($0[1]) shards can hold, \(largestShare) each; raise "
                    + "storage.shard_count to \(count)"
            }
        }
        if problems.isEmpty, !storage.holdsLargestValue(inShards: storage.shardCount) {
            reject("storage.max_value_mb", "storage.max_memory_mb", "storage.shard_count") {
                "\($0[0]) does not fit into one of \($0[2]) shards of \($0[1]); \(Self.remedy(storage))"
            }
        }
    }

    /// How to make the largest value fit.
    private static func remedy(_ storage: SidecarConfiguration.Storage) -> String {
        var other = storage
        if storage.holdsLargestValue(inShards: 1) {
            other.shardCount = StoreConfiguration.shardCount(
                memoryLimitInBytes: storage.memoryLimitInBytes,
                maximumValueByteCount: storage.maximumValueByteCount)
            return "set storage.shard_count to \(other.shardCount), or leave it out"
        }
        while !other.holdsLargestValue(inShards: 1) { other.memoryLimitInMebibytes += 1 }
        let sufficient = other.memoryLimitInMebibytes
        other = storage
        while other.maximumValueInMebibytes > 1, !other.holdsLargestValue(inShards: 1) {
            other.maximumValueInMebibytes -= 1
        }
        let raise = "raise storage.max_memory_mb to \(sufficient)"
        guard other.holdsLargestValue(inShards: 1) else { return raise }
        return raise + ", or lower storage.max_value_mb to \(other.maximumValueInMebibytes)"
    }

    // MARK: Snapshots

    private mutating func checkSnapshots() {
        let snapshot = configuration.snapshot
        if !snapshot.sourceID.isEmpty, snapshot.sourceURL.isEmpty {
            reject("snapshot.source_id") { "\($0[0]) needs snapshot.source_url" }
        }
        guard !snapshot.url.isEmpty else { return }
        if let interval = snapshot.interval, snapshot.maximumAge > .zero, snapshot.maximumAge < interval {
            warn("snapshot.max_age", "snapshot.interval") {
                "\($0[0]) is shorter than \($0[1]), so the cluster may start cold after a crash"
            }
        }
    }

    // MARK: Messages

    private mutating func reject(_ paths: String..., message: ([String]) -> String) {
        problems.append(problem(paths, message))
    }

    private mutating func warn(_ paths: String..., message: ([String]) -> String) {
        warnings.append(problem(paths, message))
    }

    /// A problem located at the first of `paths` that was set explicitly.
    ///
    /// `message` gets each setting as `name (value)`, with the origin of those that are set elsewhere.
    private func problem(_ paths: [String], _ message: ([String]) -> String) -> ConfigurationProblem {
        let origins = paths.map(configuration.origin)
        let origin = origins.first { $0 != .standard } ?? .standard
        let citations = zip(paths, origins).map { path, itsOrigin in
            let value = configuration.shownText(of: path)
            return itsOrigin == origin ? "\(path) (\(value))" : "\(path) (\(value), \(itsOrigin))"
        }
        return ConfigurationProblem(origin, message(citations))
    }
}

extension SidecarConfiguration.Storage {
    /// Whether the largest value fits into one of so many shards.
    fileprivate func holdsLargestValue(inShards shardCount: Int) -> Bool {
        StoreConfiguration.holds(
            valueByteCount: maximumValueByteCount, memoryLimitInBytes: memoryLimitInBytes,
            shardCount: shardCount)
    }
}
