import GridCommands
import GridDeterminism
import GridDriver
import GridIdentity
import GridLink
import GridMembership
import GridMonitoring
import GridNode
import GridRuntime
import GridStore
import Testing

@testable import GridSidecar

@Suite("The text of INFO")
struct ServerReportTests {
    @Test("A section that is asked for by name comes alone, with the names that Redis gives its fields")
    func oneSection() throws {
        let report = ServerReport(try snapshot())

        #expect(
            report.text(ofSections: ["replication"])
                == "# Replication\r\nrole:master\r\nconnected_slaves:0\r\nmaster_failover_state:no-failover\r\n"
                + "master_replid:\(ClusterTopology.runID(of: NodeID(name: "a", epoch: 7)))\r\nmaster_repl_offset:0\r\n"
        )
        #expect(report.text(ofSections: ["cluster"]) == "# Cluster\r\ncluster_enabled:0\r\n")
        #expect(report.text(ofSections: ["nonsense"]) == "")
    }

    @Test(
        "Without a name every section comes but that of the commands, which the names for all include",
        arguments: [([], false), (["default"], false), (["all"], true), (["everything"], true)])
    func manySections(names: [String], hasCommands: Bool) throws {
        let text = ServerReport(try snapshot()).text(ofSections: names)

        let titles = text.split(separator: "\r\n").filter { $0.hasPrefix("# ") }.map { $0.dropFirst(2) }
        #expect(
            titles == ["Server", "Clients", "Memory", "Persistence", "Stats", "Replication", "CPU"]
                + (hasCommands ? ["Commandstats", "Errorstats", "Latencystats"] : ["Errorstats"]) + [
                    "Cluster", "Keyspace", "GridCache",
                ])
    }

    @Test("Exporters find how often commands were called and which errors there were, in the form of Redis")
    func commands() throws {
        var snapshot = try snapshot()
        let read = CommandCounts(callCount: 3, nanoseconds: 5_600, rejectedCount: 2, failedCount: 1)
        snapshot.commands.add(read, of: "get")
        snapshot.commands.add(CommandCounts(rejectedCount: 1), of: "config|get")
        snapshot.commands.addErrors(3, of: "ERR")
        snapshot.commands.addErrors(1, of: "CROSSSLOT")
        let report = ServerReport(snapshot)

        #expect(
            report.text(ofSections: ["commandstats"])
                == "# Commandstats\r\n"
                + "cmdstat_config|get:calls=0,usec=0,usec_per_call=0.00,rejected_calls=1,failed_calls=0\r\n"
                + "cmdstat_get:calls=3,usec=5,usec_per_call=1.66,rejected_calls=2,failed_calls=1\r\n")
        #expect(
            report.text(ofSections: ["errorstats"])
                == "# Errorstats\r\nerrorstat_CROSSSLOT:count=1\r\nerrorstat_ERR:count=3\r\n")
        #expect(report.text(ofSections: ["stats"]).contains("total_error_replies:4\r\n"))
    }

    @Test("The most memory that was used stands beside what is used now")
    func peak() throws {
        var snapshot = try snapshot()
        snapshot.store.arenaByteCount = 1_024
        snapshot.store.peakByteCount = 3_072

        #expect(
            ServerReport(snapshot).text(ofSections: ["memory"]).contains(
                "used_memory_peak:3072\r\nused_memory_peak_human:3.00K\r\nused_memory_peak_perc:33.33%\r\n"))
    }

    @Test("A node that does not know yet what it owns says that it is loading")
    func loading() throws {
        var snapshot = try snapshot()
        #expect(ServerReport(snapshot).text(ofSections: ["persistence"]).contains("loading:1\r\n"))

        snapshot.overview.isReady = true

        #expect(ServerReport(snapshot).text(ofSections: ["persistence"]).contains("loading:0\r\n"))
    }

    @Test("Each life of a node has its own name of 40 digits")
    func runID() throws {
        let lines = ServerReport(try snapshot()).text(ofSections: ["server"]).split(separator: "\r\n")
        let id = try #require(lines.first { $0.hasPrefix("run_id:") }?.dropFirst(7))

        #expect(id.count == 40)
        #expect(id == ClusterTopology.runID(of: NodeID(name: "a", epoch: 7)))
        #expect(id != ClusterTopology.runID(of: NodeID(name: "a", epoch: 8)))
    }

    @Test("Clients of memcached find the same counters under their names")
    func memcachedNames() throws {
        var snapshot = try snapshot()
        snapshot.store.liveEntryCount = 12
        snapshot.store.hitCount = 3
        snapshot.store.missCount = 4

        let figures = Dictionary(
            uniqueKeysWithValues: snapshot.memcachedStatistics.map { ($0.name, $0.value) })

        #expect(figures["curr_items"] == "12")
        #expect(figures["cmd_get"] == "7")
        #expect(figures["get_misses"] == "4")
    }

    @Test("Counters of the store appear under the names of Redis")
    func storeCounters() throws {
        var snapshot = try snapshot()
        snapshot.keySpaces = [KeySpaceUsage(entryCount: 12, byteCount: 900)]
        snapshot.expiringCounts = [5]
        snapshot.store.hitCount = 3
        snapshot.store.missCount = 4
        snapshot.store.evictionCount = 5
        snapshot.store.expirationCount = 6
        snapshot.store.arenaByteCount = 1_572_864

        let statistics = ServerReport(snapshot).text(ofSections: ["stats"])
        for line in ["keyspace_hits:3", "keyspace_misses:4", "evicted_keys:5", "expired_keys:6"] {
            #expect(statistics.contains("\(line)\r\n"))
        }
        let memory = ServerReport(snapshot).text(ofSections: ["memory"])
        #expect(memory.contains("used_memory:1572864\r\nused_memory_human:1.50M\r\n"))
        let keyspace = ServerReport(snapshot).text(ofSections: ["keyspace"])
        #expect(keyspace == "# Keyspace\r\ndb0:keys=12,expires=5,avg_ttl=0\r\n")
    }

    @Test("Exporters find what happens in a second, and who listens")
    func figuresForExporters() throws {
        var snapshot = try snapshot()
        snapshot.rates = ServerRates(commandCount: 12, receivedByteCount: 1_536, sentByteCount: 10)
        snapshot.channelCount = 3
        snapshot.patternCount = 4

        let statistics = ServerReport(snapshot).text(ofSections: ["stats"])

        for line in [
            "instantaneous_ops_per_sec:12", "instantaneous_input_kbps:1.50", "instantaneous_output_kbps:0.00",
            "pubsub_channels:3", "pubsub_patterns:4",
        ] {
            #expect(statistics.contains("\(line)\r\n"))
        }
    }

    @Test("What happens in a second is the average since somebody asked before, at least a second ago")
    func rates() {
        let start = Instant(nanoseconds: 5_000_000_000)
        let pace = ServerPace(since: start)
        var statistics = ServerStatistics()
        func rate(after duration: Duration, _ commandCount: UInt64) -> UInt64 {
            statistics.commandCount = commandCount
            return pace.rates(of: statistics, at: start + duration).commandCount
        }

        #expect(rate(after: .zero, 0) == 0)
        #expect(rate(after: .seconds(10), 100) == 10)
        #expect(rate(after: .milliseconds(10_500), 100) == 9)
        #expect(rate(after: .seconds(12), 500) == 200)
    }

    @Test("Members are listed one by one with their state")
    func members() throws {
        var snapshot = try snapshot()
        let address = try #require(NodeAddress(host: "10.0.0.2", port: 7946))
        snapshot.overview.members = [
            Member(id: NodeID(name: "b", epoch: 8), address: address, state: .suspect, zone: "z", weight: 2)
        ]

        let text = ServerReport(snapshot).text(ofSections: ["gridcache"])

        #expect(text.contains("live_members:1\r\n"))
        #expect(
            text.contains(
                "member0:name=b,epoch=8,address=10.0.0.2:7946,state=suspect,zone=z,weight=2,trial=0\r\n"))
    }

    private func snapshot() throws -> ServerSnapshot {
        let address = try #require(NodeAddress(host: "127.0.0.1", port: 7946))
        let cluster = try #require(ClusterName("test"))
        return ServerSnapshot(
            advertisedRedisVersion: "7.4.0", isCluster: false,
            identity: LinkIdentity(
                cluster: cluster, node: NodeID(name: "a", epoch: 7), address: address,
                settings: SharedSettings(
                    replicaCount: 3, virtualNodeCount: 256, maximumValueByteCount: 16 << 20)),
            boundAddress: address, maximumClientCount: 10, wall: WallTime(milliseconds: 1_000),
            uptime: .seconds(90_000), process: .current, server: ServerStatistics(), store: StoreStatistics(),
            memoryLimitInBytes: 1 << 30, replica: ReplicaStatistics(), syncedSlotCount: 0,
            planes: DataPlaneStatistics(), overview: NodeOverview())
    }

}
