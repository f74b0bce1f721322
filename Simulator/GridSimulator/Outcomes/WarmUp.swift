import GridDeterminism
import GridNode
import GridPlacement
import GridSimulatedCluster

/// The start of a cluster, whose requests are counted apart.
struct WarmUp {
    /// A cluster that takes longer after its last node's start has a fault of its own.
    private static let longestTime = Duration.seconds(15)

    private let startingNodes: [Int]
    private let deadline: Instant
    private(set) var endedAt: Instant?
    private(set) var answers = Share()

    init(_ scenario: Scenario, firstFaultAt: Duration?) {
        startingNodes = scenario.presentNodes.filter { !scenario.lateNodes.contains($0) }
        let longest = scenario.startInterval * (scenario.nodeCount - 1) + Self.longestTime
        deadline = .zero + min(longest, firstFaultAt ?? longest)
    }

    /// Looks whether it is over.
    mutating func observe(_ world: World) {
        guard endedAt == nil else { return }
        let isReady = startingNodes.allSatisfy { node in
            guard let replica = world.members[node].life?.replica else { return false }
            return replica.ownership.table.members.count >= startingNodes.count
                && replica.slots.syncedCount == replica.slots.ownedCount
        }
        if isReady || world.now >= deadline { endedAt = min(world.now, deadline) }
    }

    /// Counts an answer if its request began during the warm-up; returns whether it did.
    mutating func count(hasSucceeded: Bool, begunAt: Instant) -> Bool {
        guard begunAt < endedAt ?? deadline else { return false }
        answers.add(hasSucceeded)
        return true
    }
}
