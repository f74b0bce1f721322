import GridDeterminism
import GridIdentity
import GridLink
import GridMembership
import GridPlacement
import GridReplication
import GridVersioning

@testable import GridNode

/// Some nodes whose first one founds the cluster; the others know its address.
final class NodeCluster {
    let wire: VirtualWire<Node>
    let replicas: [Replica]
    private(set) var ownershipCounts: [Int]
    private(set) var woken: [[Outbox]]
    private(set) var unfinishedHandoffs: [UnfinishedHandoff] = []

    init(
        _ count: Int, identities: [LinkIdentity]? = nil,
        _ change: (inout NodeConfiguration) -> Void = { _ in }
    ) {
        let identities = identities ?? (0..<count).map { identity($0) }
        let replicas = identities.indices.map {
            makeReplica(
                identities[$0].address.port == 0 ? $0 : Int(identities[$0].address.port) - 7_000,
                epoch: identities[$0].node.epoch)
        }
        self.replicas = replicas
        ownershipCounts = identities.map { _ in 0 }
        woken = identities.map { _ in [] }
        let configurations = identities.map { identity in
            var configuration = NodeConfiguration(identity: identity)
            configuration.placement = PlacementConfiguration(
                virtualNodeCount: Int(identity.settings.virtualNodeCount))
            change(&configuration)
            return configuration
        }
        wire = VirtualWire(
            identities.indices.map { number in
                Station(
                    Node(
                        configuration: configurations[number], replica: replicas[number],
                        random: SeededRandom(seed: UInt64(number) + 1)),
                    identity: identities[number])
            })
        for number in identities.indices {
            wire.stations[number].onEffects = { [unowned self] effects in
                if effects.ownership != nil { ownershipCounts[number] += 1 }
                woken[number] += effects.wokenOutboxes
                unfinishedHandoffs += effects.unfinishedHandoffs
            }
        }
    }

    func start(_ number: Int) {
        let seeds = number == 0 ? [] : [identity(0).address]
        wire.run(number) { $0.start(seeds: seeds, at: $1, into: &$2) }
    }

    func startAll() {
        start(0)
        wire.advance(by: .seconds(1))
        for number in wire.stations.indices.dropFirst() { start(number) }
        wire.advance(by: .seconds(5))
    }

    /// Does for all outboxes what a data plane does when the stores are empty, without telling the owners.
    func drainOutboxes() {
        for case let outbox? in replicas.flatMap(\.ownership.outboxes) {
            while let (slots, _) = outbox.beginComparison() {
                outbox.finishComparison(ofEmpty: slots, isHandoff: false)
            }
        }
    }

    func isReady(_ number: Int) -> Bool { wire.stations[number].machine.isReady }
    func hasLeft(_ number: Int) -> Bool { wire.stations[number].machine.hasLeft }
    func members(_ number: Int) -> [Member] { wire.stations[number].machine.members }
    func viewHash(_ number: Int) -> UInt64 { wire.stations[number].machine.viewHash }

    func memberNames(_ number: Int) -> [String] {
        replicas[number].ownership.table.members.map(\.id.name)
    }
}
