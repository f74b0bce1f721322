import GridCommandLine
import GridDeterminism
import GridIdentity
import GridLink
import GridNode
import GridPlacement
import GridReplication
import GridStore
import GridVersioning

/// Two members with one copy of each key, whose data planes are connected without sockets.
final class PlanePair {
    private final class End {
        let identity: LinkIdentity
        // As in the driver of a plane, nothing comes back here during a call.
        @safe @exclusivity(unchecked) var plane: DataPlane
        @safe @exclusivity(unchecked) var effects = DataPlaneEffects()
        var link: LinkID?

        init(_ identity: LinkIdentity, _ store: StoreConfiguration) {
            let clock = HybridLogicalClock(maximumOffset: .milliseconds(500))
            self.identity = identity
            plane = DataPlane(
                local: identity,
                replica: Replica(node: identity.node, store: ShardedStore(store), clock: clock),
                configuration: DataPlaneConfiguration())
        }
    }

    /// More exchanges than any request takes.
    private static let maximumExchangeCount = 16

    var now = Moment(instant: .zero, wall: LoneNode.now)
    private let ends: [End]
    private var arrived: [LinkEffect] = []

    init() throws(CommandProblem) {
        let addresses = ["127.0.0.1:7001", "127.0.0.1:7002"].compactMap { NodeAddress($0) }
        guard addresses.count == 2, let cluster = ClusterName("bench") else {
            throw CommandProblem(message: "the names cannot be read")
        }
        let (placement, store) = (
            PlacementConfiguration(replicaCount: 1),
            StoreConfiguration(memoryLimitInBytes: 64 << 20, hashSeed: 7)
        )
        let nodes = ["a", "b"].map { NodeID(name: $0, epoch: 1) }
        let table = PlacementTable(members: nodes.map { RingMember(id: $0) }, configuration: placement)
        ends = zip(nodes, addresses).map {
            End(
                LinkIdentity(
                    cluster: cluster, node: $0, address: $1, settings: SharedSettings(placement, store)),
                store)
        }
        for (index, end) in ends.enumerated() {
            let outboxes = nodes.indices.map {
                $0 == index ? nil : Outbox(peer: nodes[$0], address: addresses[$0], number: 0)
            }
            let ownership = Ownership(
                table: table, localIndex: UInt16(index), addresses: addresses, outboxes: outboxes)
            ownership.impose(on: end.plane.replica)
            end.plane.ownershipChanged(to: ownership, at: now, into: &end.effects)
        }
    }

    /// That of the member at which requests begin.
    var replica: Replica { ends[0].plane.replica }

    func begin(_ request: KeyRequest, key: Span<UInt8>, operand: Span<UInt8>, named id: OperationID) {
        let end = ends[0]
        end.plane.begin(request, key: key, operand: operand, named: id, at: now, into: &end.effects)
    }

    /// Lets the members talk until nothing is left to say, and hands the answers to `body`.
    func exchange(_ body: (OperationID, consuming CacheAnswer) -> Void) {
        let first = ends[0]
        first.plane.sendRequestBatches(at: now, into: &first.effects)
        for step in 0..<Self.maximumExchangeCount where !ends[step % 2].effects.links.isEmpty {
            swap(&arrived, &ends[step % 2].effects.links)
            for effect in arrived { perform(effect, from: ends[step % 2], to: ends[1 - step % 2]) }
            arrived.removeAll(keepingCapacity: true)
        }
        for index in first.effects.completed.indices {
            var answer = CacheAnswer.missing
            swap(&answer, &first.effects.completed[index].answer)
            body(first.effects.completed[index].operation, answer)
        }
        for end in ends { end.effects.removeAll() }
    }

    private func perform(_ effect: LinkEffect, from source: End, to target: End) {
        switch effect {
        case .open(let link, _):
            source.link = link
            source.plane.opened(link, at: now, into: &source.effects)
        case .write(let link, let bytes):
            source.plane.links.outputLeft(link, byteCount: bytes.count)
            if let link = target.link {
                return target.plane.receive(bytes.span, on: link, at: now, into: &target.effects)
            }
            var handshake = InboundHandshake(local: target.identity)
            guard case .accepted(let peer) = handshake.receive(bytes.span) else { return }
            target.link = target.plane.accept(peer, at: now, into: &target.effects)
        case .sendDatagram, .close, .report:
            break
        }
    }
}
