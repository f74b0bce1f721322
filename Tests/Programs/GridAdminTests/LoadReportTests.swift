import GridCache
import GridCacheTesting
import GridDeterminism
import GridDocument
import GridIdentity
import GridNode
import GridReplication
import Testing

@testable import GridAdmin

@Suite("The load of the cluster")
struct LoadReportTests {
    @Test("Every member reports its own figures, and its round trip to the other zone")
    func figures() async throws {
        let cluster = try TestCluster(zones: ["east", "east", "west"])
        for number in 0..<30 {
            try await cluster[0].cache.set("key \(number)", to: "value", concern: .all)
            _ = try await cluster[0].cache.get("key \(number)")
        }
        cluster.advance(by: .seconds(5))

        let report = await LoadReport(of: cluster[0].cache)

        let entryCounts = cluster.members.map { UInt64($0.cache.statistics.entryCount) }
        #expect(report.rows.map(\.load?.entryCount) == entryCounts)
        let text = report.document.jsonLine
        #expect(text.contains(#""total": {"entries": 60,"#))
        #expect(text.contains(#""hits": 30, "misses": 0, "accepted_writes": 30,"#))
        #expect(text.contains(#"{"from": "west", "to": "east", "seconds": 0.0"#))
    }

    @Test("A member that does not answer is named, and the others report all the same")
    func silence() async throws {
        let cluster = try TestCluster(memberCount: 3)
        cluster[1].pause(for: .seconds(10))

        let report = await LoadReport(of: cluster[0].cache)

        #expect(report.rows.map { $0.load != nil } == [true, false, true])
        #expect(report.document.jsonLine.contains(#""status": "silent"}"#))
    }

    @Test("After a crash the cluster counts as synced only when every survivor has all its slots")
    func sync() async throws {
        let cluster = try TestCluster(zones: ["", "", "", ""])
        cluster.advance(by: .seconds(30))
        #expect(await LoadReport(of: cluster[0].cache).sync.obstacles == [])

        cluster[3].crash()

        var isComplete = false
        for _ in 0..<600 where !isComplete {
            isComplete = await LoadReport(of: cluster[0].cache).sync.obstacles.isEmpty
            if !isComplete { cluster.advance(by: .milliseconds(100)) }
        }
        #expect(isComplete)
        #expect((0..<3).reduce(0) { $0 + cluster[$1].cache.statistics.syncedSlotCount } == 2 * 16_384)
    }

    @Test("Too few members lack replicas only if others have failed")
    func missingReplicas() async throws {
        let cluster = try TestCluster(memberCount: 3)
        cluster.advance(by: .seconds(30))
        cluster[2].leave()
        cluster.advance(by: .seconds(30))
        let text = await LoadReport(of: cluster[0].cache).sync.document.jsonLine
        #expect(text.contains(#""is_complete": true, "is_new": false, "replicas": 2, "replica_count": 3"#))

        cluster[1].crash()
        cluster.advance(by: .seconds(60))

        #expect(
            await LoadReport(of: cluster[0].cache).sync.obstacles == [
                "each key has 1 of 3 replicas, because '\(cluster[1].cache.memberName)' has failed"
            ])
        #expect(MemberSnapshot(of: cluster[0].cache).replicas.missingCount == 1)
    }

    @Test("What a program says of itself reaches the other members")
    func program() async throws {
        let cluster = try TestCluster(memberCount: 2)
        var program = MemberHealth.Program()
        (program.version, program.wallMilliseconds, program.leaveSeconds, program.leaveLimitInSeconds) = (
            "9", 1, 2, 3
        )
        (program.certificateExpiryInMilliseconds, program.errorCount, program.isSnapshotFailing) = (
            4, 5, true
        )
        (program.durationCounts, program.settings) = ([6, 7], [.init(name: "ttl", value: "1h")])
        cluster[1].cache.replica.program.report { [program] in program }

        let report = await LoadReport(of: cluster[0].cache)

        #expect(report.rows.map(\.load?.health.program) == [nil, program])
    }

    @Test("A silent member has no figures, and the shortest round trip of a zone stands for it")
    func silentMember() {
        let answers = [40, 20].map { milliseconds in
            let status = SyncStatus(
                placement: 1, ownedSlotCount: 1, syncedSlotCount: 1, wasSynced: true, isLeaving: false,
                expectsChange: false)
            var load = MemberLoad(health: MemberHealth(syncStatus: status))
            load.entryCount = 1
            load.roundTrips = [MemberLoad.RoundTrip(zone: "west", duration: .milliseconds(milliseconds))]
            return MemberAnswer.load(load)
        }
        let rows = zip(["a", "b", "c"], answers + [nil]).map {
            LoadReport.Row(node: NodeID(name: $0, epoch: 1), zone: "east", answer: $1)
        }

        let text = LoadReport(
            rows: rows, replicas: ReplicaCensus(of: [], wantedCount: 3), askedAt: WallTime(milliseconds: 0)
        ).document.jsonLine

        #expect(text.contains(#""total": {"entries": 2,"#))
        #expect(text.contains(#"{"name": "c", "epoch": "1", "zone": "east", "status": "silent"}"#))
        #expect(text.contains(#""round_trips": [{"from": "east", "to": "west", "seconds": 0.02}]"#))
    }
}

extension TestCluster {
    /// A member for each of `zones`, and two copies of each key.
    convenience init(zones: [String]) throws {
        try self.init(
            members: zones.map { zone in
                var options = GridCache.Options()
                (options.zone, options.replicaCount, options.virtualNodeCount) = (zone, 2, 16)
                return options
            })
    }
}
