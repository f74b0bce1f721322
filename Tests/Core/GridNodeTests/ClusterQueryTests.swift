import GridCollections
import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
import GridReplication
import GridVersioning
import Testing

@testable import GridNode

@Suite("Data planes: all keys of the cluster")
struct ClusterQueryTests {
    /// Asks a member, and waits for the answer.
    private func find(
        _ clusterQuery: ClusterQuery, at number: Int, of cluster: PlaneCluster
    ) -> Result<ClusterQueryResults, OperationFailure>? {
        var result: Result<ClusterQueryResults, OperationFailure>?
        let station = cluster.wire.stations[number]
        let former = station.onEffects
        station.onEffects = { effects in
            former?(effects)
            if let completed = effects.completedQueries.last { result = completed.result }
        }
        cluster.wire.run(number) { _ = $0.begin(clusterQuery, at: $1, into: &$2) }
        if result == nil { cluster.wire.advance(by: .seconds(5)) }
        station.onEffects = former
        return result
    }

    /// All keys, page by page, each from the next member.
    private func list(
        _ cluster: PlaneCluster, limit: Int = 10, matching pattern: GlobPattern? = nil,
        askers: [Int] = [0, 1, 2], isShare: Bool = false,
        betweenPages: () -> Void = {}
    ) throws -> [[UInt8]] {
        var keys: [[UInt8]] = []
        var cursor: KeyCursor?
        var pageCount = 0
        repeat {
            let asker = askers[pageCount % askers.count]
            let clusterQuery = ClusterQuery.list(from: cursor, limit: limit, matching: pattern)
            let findings = try #require(
                find(isShare ? .share(clusterQuery) : clusterQuery, at: asker, of: cluster)
            ).get()
            keys += findings.keys
            cursor = findings.next
            pageCount += 1
            try #require(pageCount < 10_000)
            betweenPages()
        } while cursor != nil
        return keys
    }

    private func fill(_ cluster: PlaneCluster, count: Int) -> Set<[UInt8]> {
        let keys = (0..<count).map { bytes("key-\($0)") }
        for (number, key) in keys.enumerated() { _ = cluster.write("v", key, .all, at: number % 3) }
        return Set(keys)
    }

    @Test("Every key is listed once, whichever member is asked for the next page", arguments: [1, 10, 1_000])
    func everyKey(limit: Int) throws {
        let cluster = PlaneCluster()
        let keys = fill(cluster, count: 300)

        let listed = try list(cluster, limit: limit)

        #expect(listed.count == 300)
        #expect(Set(listed) == keys)
        #expect(cluster.leftovers == [0, 0, 0])
    }

    @Test("Members send only the keys that match")
    func pattern() throws {
        let cluster = PlaneCluster()
        _ = fill(cluster, count: 100)

        let listed = try list(cluster, matching: GlobPattern(bytes("key-?")))

        #expect(Set(listed) == Set((0..<10).map { bytes("key-\($0)") }))
    }

    @Test("While one member is silent, the others report what they hold for it")
    func silentMember() throws {
        let cluster = PlaneCluster()
        let keys = fill(cluster, count: 200)
        cluster.wire.stations[2].isDeaf = true

        let listed = try list(cluster, limit: 1_000, askers: [0])

        #expect(Set(listed) == keys)
    }

    @Test("When as many members are silent as hold each key, that is an error and no end")
    func manySilentMembers() throws {
        let cluster = PlaneCluster()
        _ = fill(cluster, count: 10)
        cluster.wire.stations[1].isDeaf = true
        cluster.wire.stations[2].isDeaf = true

        let expected = OperationFailure.ownersUnreachable(
            answered: 0, required: 1, unreachable: [identity(1).node, identity(2).node])
        #expect(find(.list(limit: 10), at: 0, of: cluster) == .failure(expected))
        #expect(cluster.leftovers[0] == 0)
    }

    @Test("What a first owner has not received yet is reported by the others")
    func unsettledOwner() throws {
        let cluster = PlaneCluster(isSynced: false)
        cluster.settle(1)
        cluster.settle(2)
        let key = cluster.key(ownedBy: [0, 1])
        cluster.plant("v", key, at: 1)

        #expect(Set(try list(cluster)) == [key])
    }

    @Test("Keys are listed that change their owners between two pages")
    func otherPlacement() throws {
        let cluster = PlaneCluster()
        let keys = fill(cluster, count: 300)
        var pageCount = 0

        let listed = try list(cluster, askers: [0, 1]) {
            pageCount += 1
            guard pageCount == 15 else { return }
            // From now on member 2 owns nothing, and what it was the first owner of is held by the others.
            for number in 0..<2 {
                let ownership = makeOwnership(local: number, count: 2)
                cluster.replicas[number].publish(ownership)
                cluster.settle(number)
                cluster.wire.run(number) { $0.ownershipChanged(to: ownership, at: $1, into: &$2) }
            }
            for key in keys where cluster.held(key, at: 0) == nil { cluster.plant("v", key, at: 0) }
            for key in keys where cluster.held(key, at: 1) == nil { cluster.plant("v", key, at: 1) }
        }

        #expect(Set(listed) == keys)
    }

    @Test("Keys are counted once, not once for each copy")
    func count() throws {
        let cluster = PlaneCluster()
        _ = fill(cluster, count: 100)

        for asker in 0..<3 {
            #expect(find(.count, at: asker, of: cluster) == .success(ClusterQueryResults(keyCount: 100)))
        }
    }

    @Test("The shares of the members list and count every key once, without asking anybody")
    func shares() throws {
        let cluster = PlaneCluster()
        let keys = fill(cluster, count: 100)
        for station in cluster.wire.stations { station.isDeaf = true }

        let lists = try (0..<3).map { try list(cluster, askers: [$0], isShare: true) }
        let counts = try (0..<3).map {
            try #require(find(.share(.count), at: $0, of: cluster)).get().keyCount
        }

        #expect(Set(lists.joined()) == keys)
        #expect(lists.map(\.count) == counts)
        #expect(counts.reduce(0, +) == 100)
    }

    @Test("A share has the keys that its primary has not received yet, and no others")
    func unsettledShare() throws {
        let cluster = PlaneCluster(isSynced: false)
        cluster.settle(1)
        cluster.settle(2)
        let key = cluster.key(ownedBy: [0, 1])
        cluster.plant("v", key, at: 1)
        cluster.plant("v", cluster.key(ownedBy: [1, 2]), at: 1)

        #expect(try list(cluster, askers: [0], isShare: true) == [key])
    }

    @Test("A share of slots that others own is listed by them, and not counted")
    func foreignShare() throws {
        let cluster = PlaneCluster()
        let key = cluster.key(ownedBy: [1, 2])
        _ = cluster.write("v", key, .all, at: 0)
        let slots = SlotSet([KeySlot(of: key.span)])

        #expect(
            find(.share(.list(limit: 10), slots: slots), at: 0, of: cluster)
                == .success(ClusterQueryResults(keys: [key])))
        #expect(try find(.share(.count, slots: slots), at: 0, of: cluster)?.get().isUnsupported == true)
    }

    @Test("One member answers for itself; one that is silent or too old for the question gives no answer")
    func oneMember() throws {
        let cluster = PlaneCluster(4, previousRelease: [3])
        cluster.warmUp()
        cluster.wire.stations[2].isDeaf = true
        let setting = StampedSetting(.flushTime, stamp: 1, value: 7)

        let answers = try (1..<4).map {
            try #require(find(.member(identity($0).node, .setting(setting)), at: 0, of: cluster)).get()
                .answer
        }

        #expect(answers == [.adopted, nil, nil])
        #expect(cluster.replicas.map { $0.settings[.flushTime] } == [nil, setting, nil, nil])
    }

    @Test("A key is drawn wherever the only one is, and none from an empty cluster")
    func draw() throws {
        let cluster = PlaneCluster()
        for draw: UInt64 in 0..<3 {
            #expect(find(.draw(draw << 16), at: 0, of: cluster) == .success(ClusterQueryResults()))
        }

        let key = cluster.key(ownedBy: [1, 2])
        _ = cluster.write("v", key, .all, at: 0)

        for draw: UInt64 in 0..<3 {
            #expect(find(.draw(draw << 16), at: 0, of: cluster) == .success(ClusterQueryResults(keys: [key])))
        }
    }

    @Test("Every member says how far it has come with its slots, and nobody speaks for one that is silent")
    func syncStatus() throws {
        let cluster = PlaneCluster(isSynced: false)
        cluster.settle(1)

        let syncStatuses = try #require(find(.syncStatus, at: 0, of: cluster)).get().syncStatuses

        #expect(syncStatuses.map(\.node) == (0..<3).map { identity($0).node })
        #expect(syncStatuses.map(\.syncStatus.wasSynced) == [false, true, false])
        #expect(
            syncStatuses.map { $0.syncStatus.syncedSlotCount == $0.syncStatus.ownedSlotCount } == [
                false, true, false,
            ])
        #expect(Set(syncStatuses.map(\.syncStatus.placement)).count == 1)

        cluster.wire.stations[2].isDeaf = true
        let expected = OperationFailure.ownersUnreachable(
            answered: 0, required: 1, unreachable: [identity(2).node])
        #expect(find(.syncStatus, at: 0, of: cluster) == .failure(expected))
    }
}
