import GridCollections
import GridCommands
import GridDriver
import GridIdentity
import GridNode
import GridReplication
import GridRuntime
import GridStore

// CONFIG GET and CONFIG SET: what clients and exporters look at, and what can change while the server runs.
extension Administration {
    /// The settings that `CONFIG GET` reports to clients and exporters, under the names that Redis gives them.
    var settings: [ServerSetting] {
        (fixedSettings + limits + observations + encodings.settings).sorted { $0.name < $1.name }
    }

    /// These two apply to the whole cluster, because a subscriber receives the events of every node, and every owner evicts.
    private static let keyEventsName = "notify-keyspace-events"
    private static let policyName = "maxmemory-policy"

    private var fixedSettings: [ServerSetting] {
        [
            .init(name: "appendonly", value: "no"),
            .init(name: "bind", value: boundAddress.host),
            .init(name: "cluster-enabled", value: configuration.session.isCluster ? "yes" : "no"),
            .init(name: "cluster-require-full-coverage", value: "no"),
            .init(name: "daemonize", value: "no"),
            .init(name: "databases", value: "\(KeySpace.count)"),
            .init(name: "maxmemory-clients", value: "0"),
            .init(name: "maxmemory-samples", value: "5"),
            .init(name: "port", value: "\(boundAddress.port)"),
            .init(name: "proto-max-bulk-len", value: "\(configuration.session.limits.maximumBulkByteCount)"),
            .init(name: "replicaof", value: ""),
            .init(name: "save", value: ""),
            .init(name: "slaveof", value: ""),
            .init(name: "tcp-keepalive", value: "60"),
            .init(name: "unixsocket", value: configuration.unixSocketPath ?? ""),
        ]
    }

    private var limits: [ServerSetting] {
        let store = node.replica.store
        return [
            // It cannot exceed its configured value, because the open-file limit was sized for that at startup.
            ServerSetting(
                name: "maxclients", number: counters.maximumClientCount,
                in: 1...self.configuration.maximumClientCount
            ) { self.counters.maximumClientCount = $0 },
            ServerSetting(
                name: "maxmemory", number: store.memoryLimitInBytes, in: store.possibleMemoryLimits,
                parse: Self.byteCount
            ) { store.adoptMemoryLimit($0) },
            ServerSetting(
                name: Self.policyName, value: store.evictionPolicy.settingName,
                parse: { EvictionPolicy(rawValue: $0.lowercased()) },
                otherwise: "argument(s) must be one of the following: "
                    + EvictionPolicy.allCases.map(\.rawValue).joined(separator: ", "),
                apply: store.setEvictionPolicy),
            ServerSetting(
                name: "timeout", number: idleTimeoutInSeconds.withLock { $0 }, in: 0...Int(Int32.max)
            ) { latest in self.idleTimeoutInSeconds.withLock { $0 = latest } },
            ServerSetting(
                name: "tracking-table-max-keys", number: trackedKeys.maximumKeyCount, in: 0...Int.max
            ) {
                self.trackedKeys.maximumKeyCount = $0
            },
        ]
    }

    /// The settings of latency monitoring, the slow log and keyspace notifications.
    private var observations: [ServerSetting] {
        let (latencies, slowLog, keyEvents) = (facilities.latencies, facilities.slowLog, facilities.keyEvents)
        let tallies = rosters.flatMap { [$0.tally(of: .redis), $0.tally(of: .memcached)] }
        return [
            ServerSetting(
                name: "latency-monitor-threshold", number: Int(latencies.thresholdInMilliseconds),
                in: 0...Int.max
            ) { latencies.thresholdInMilliseconds = Int64($0) },
            ServerSetting(
                name: "latency-tracking", value: tallies.contains(where: \.tracksLatencies) ? "yes" : "no",
                parse: { ["yes": true, "no": false][$0.lowercased()] },
                otherwise: "argument must be 'yes' or 'no'",
                apply: { for tally in tallies { tally.tracksLatencies = $0 } }),
            ServerSetting(
                name: "latency-tracking-info-percentiles",
                value: percentiles.withLock { $0 }.map(\.description).joined(separator: " "),
                parse: Self.percentiles, otherwise: "expected up to 16 percentiles from 0 to 100"
            ) { latest in self.percentiles.withLock { $0 = latest } },
            ServerSetting(
                name: Self.keyEventsName, value: "\(keyEvents.selection)",
                parse: KeyEventSelection.init(_:),
                otherwise: "Invalid event class character. Use 'Ag$lshzxeKEtmdn'."
            ) { _ in
                // Nothing to do here: sharing applies it, so that concurrent changes have the same order at every member.
            },
            ServerSetting(
                name: "slowlog-log-slower-than", number: Int(slowLog.thresholdInMicroseconds),
                in: -1...Int.max
            ) { slowLog.thresholdInMicroseconds = Int64($0) },
            ServerSetting(name: "slowlog-max-len", number: slowLog.maximumCount, in: 0...100_000) {
                slowLog.maximumCount = $0
            },
        ]
    }

    /// Changes settings, and completes when all members have the shared ones and a lower limit is met.
    func change(
        _ changes: [AdministrativeAnswer.Setting], on plane: PlaneDriver,
        _ completion: @escaping @Sendable (AdministrativeAnswer) -> Void
    ) {
        let answer = change(changes)
        guard answer == .done else { return completion(answer) }
        let store = node.replica.store
        func conclude() {
            guard changes.contains(where: { $0.name == "maxmemory" }) else { return completion(.done) }
            // Evicting down to a much lower limit takes a while, and must not block this I/O thread.
            Task.detached {
                store.evictToMemoryLimit(at: SystemClock().wall)
                // If the loop has stopped, it has closed its connections, so no client waits for the answer.
                _ = plane.loop.submit { completion(.done) }
            }
        }
        node.share(changes.compactMap(Self.shared), on: plane, conclude)
    }

    private static func shared(_ change: AdministrativeAnswer.Setting) -> (
        name: StampedSetting.Name, value: UInt64
    )? {
        switch change.name {
        case keyEventsName: KeyEventSelection(change.value).map { (.keyEvents, UInt64($0.rawValue)) }
        case policyName:
            EvictionPolicy(rawValue: change.value.lowercased()).map { (.evictionPolicy, $0.number) }
        default: nil
        }
    }

    /// Changes all of these settings or none.
    ///
    /// Setting a parameter to its current value always succeeds, even if it is immutable.
    private func change(_ changes: [AdministrativeAnswer.Setting]) -> AdministrativeAnswer {
        var names: Set<String> = []
        if let repeated = changes.first(where: { !names.insert($0.name).inserted }) {
            return refuse(repeated, "duplicate parameter")
        }
        var applications: [() -> Void] = []
        // Apply the eviction policy first, so that a lower limit in the same command evicts by the new policy.
        let isPolicy = { (change: AdministrativeAnswer.Setting) in change.name == Self.policyName }
        for change in changes.filter(isPolicy) + changes.filter({ !isPolicy($0) }) {
            guard let current = settings.first(where: { $0.name == change.name }) else {
                return .refused("ERR Unknown option or number of arguments for CONFIG SET - '\(change.name)'")
            }
            // Always apply a policy: the default one is reported as `allkeys-lru`, so an equal name may still be a change.
            guard current.value != change.value || isPolicy(change) else { continue }
            do {
                applications.append(try current.prepare(change.value))
            } catch {
                return refuse(change, error.reason)
            }
        }
        for application in applications { application() }
        return .done
    }

    private static func percentiles(_ text: String) -> [Percentile]? {
        let words = text.split(separator: " ")
        let percentiles = words.prefix(16).compactMap { Percentile(String($0)) }
        return percentiles.count == words.count ? percentiles : nil
    }

    /// An amount of memory, which may have a unit, as with Redis: `100mb` or, with thousands, `100m`.
    private static func byteCount(_ text: String) -> Int? {
        let digits = text.prefix { $0.isNumber }
        let factors: [String: Int] = [
            "": 1, "b": 1, "k": 1_000, "kb": 1 << 10, "m": 1_000_000, "mb": 1 << 20, "g": 1_000_000_000,
            "gb": 1 << 30,
        ]
        guard let count = Int(digits), let factor = factors[text.dropFirst(digits.count).lowercased()]
        else {
            return nil
        }
        let (number, overflow) = count.multipliedReportingOverflow(by: factor)
        return overflow ? nil : number
    }

    private func refuse(_ change: AdministrativeAnswer.Setting, _ reason: String) -> AdministrativeAnswer {
        .refused("ERR CONFIG SET failed (possibly related to argument '\(change.name)') - \(reason)")
    }
}
