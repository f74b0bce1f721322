import Foundation
import GridCache
import GridDriver
import GridIdentity
import GridPlacement
import Testing

@testable import GridNode

/// How often a member joins and leaves; set `GRID_CHURN_ROUNDS` for a longer search.
private let roundCount = ProcessInfo.processInfo.environment["GRID_CHURN_ROUNDS"].flatMap { Int($0) } ?? 2

/// The write timeout is so long that the cluster is healthy however busy the machine is.
@Suite("Counters while owners join and leave", .serialized, .timeLimit(.minutes(3 + roundCount / 10)))
struct ChurnTests {
    private let names = ["a", "b", "c"]

    @Test("No count is given twice while members join and leave gracefully")
    func joinsAndLeaves() async throws {
        let members = try await startMembers()
        let load = CountingLoad(tags: (0..<4).map { "\($0)" })

        try await load.run(through: members) {
            for round in 0..<roundCount {
                let joiner = try await start("joiner-\(round)", joining: members.first)
                try await load.run(through: [joiner], areLeaving: true) {
                    await becomesTrue { members.allSatisfy { $0.placedMemberCount == 4 } }
                    await load.advance(by: 10)
                    await joiner.host.leave(timeout: .seconds(60), limit: .zero)
                    // A request that reaches the member as it exits would have an unknown outcome.
                    await becomesTrue { members.allSatisfy { $0.placedMemberCount == 3 } }
                    await joiner.shutdown()
                }
            }
            await load.advance(by: 10)
        }

        load.expectExactCounts()
        for member in members { await member.shutdown(timeout: .zero) }
    }

    @Test("A joiner does not count beside a former primary whose control thread is too busy to accept it")
    func busyFormerPrimary() async throws {
        let busy = SharedFlag()
        // A member counts as silent after 600 ms.
        let readTimeout = Duration.seconds(1)
        let members = try await startMembers(readTimeout: readTimeout) { name, event in
            guard name == "b", case .changed = event else { return }
            for _ in 0..<2_000 where busy.isSet { Thread.sleep(forTimeInterval: 0.005) }
        }
        let tag = try #require(hashTag(movingFrom: members[1], to: "joiner"))
        let (slot, load) = (keySlot(of: tag), CountingLoad(tags: [tag]))
        var joiner: GridCache?

        try await load.run(through: members) {
            await becomesTrue { members[1].replica.primaryState.confirmed.contains(slot) }
            busy.isSet = true
            joiner = try await start("joiner", joining: members.first, readTimeout: readTimeout)
            await becomesTrue { [members[0], members[2]].allSatisfy { $0.placedMemberCount == 4 } }
            try await Task.sleep(for: readTimeout)
            busy.isSet = false
            await becomesTrue { members[1].placedMemberCount == 4 }
            await load.advance(by: 10)
        }

        load.expectExactCounts()
        for member in members + [joiner] { await member?.shutdown(timeout: .zero) }
    }

    private func startMembers(
        readTimeout: Duration? = nil, observer: @escaping @Sendable (String, NodeEvent) -> Void = { _, _ in }
    ) async throws -> [GridCache] {
        var members: [GridCache] = []
        for name in names {
            members.append(
                try await start(name, joining: members.first, readTimeout: readTimeout) { observer(name, $0) }
            )
        }
        await becomesTrue { members.allSatisfy { $0.placedMemberCount == names.count } }
        return members
    }

    private func start(
        _ name: String, joining seed: GridCache?, readTimeout: Duration? = nil,
        observer: @escaping @Sendable (NodeEvent) -> Void = { _ in }
    ) async throws -> GridCache {
        let options = quickOptions { options in
            (options.memberName, options.seeds) = (name, seed.map { [$0.address] } ?? [])
            (options.replicaCount, options.ioThreadCount) = (3, 2)
            options.leaveTimeout = .seconds(60)
            options.readTimeout = readTimeout ?? options.readTimeout
            // A member that has founded a cluster of its own, because its seed was slow, must not count yet.
            options.minimumInitialMemberCount = seed == nil ? 1 : 2
        }
        let member = try GridCache(options: options, observer: observer)
        try await member.waitUntilReady()
        await becomesTrue { seed == nil || member.placedMemberCount > 1 }
        return member
    }

    /// A hash tag whose primary is `member`, until a member of that name joins and takes its place.
    private func hashTag(movingFrom member: GridCache, to name: String) -> String? {
        let ownership = member.replica.ownership
        let joiner = RingMember(id: NodeID(name: name, epoch: 1))
        let next = PlacementTable(
            members: ownership.table.members + [joiner], configuration: ownership.table.configuration)
        return (0..<1_000).lazy.map { "\($0)" }.first {
            ownership.isPrimary(of: keySlot(of: $0))
                && next.primary(of: keySlot(of: $0)) == next.index(of: joiner.id)
        }
    }

    private func keySlot(of tag: String) -> KeySlot {
        let bytes = Array(tag.utf8)
        return KeySlot(of: bytes.span)
    }
}

extension GridCache {
    fileprivate var placedMemberCount: Int { replica.ownership.table.members.count }
}
