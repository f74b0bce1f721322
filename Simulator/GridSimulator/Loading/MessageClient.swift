import GridDeterminism
import GridIdentity
import GridNode
import GridPlacement
import GridReplication
import GridSimulatedCluster

/// Publishes bursts of numbered messages, each burst at one member, and checks what every member receives.
///
/// The messages of a member arrive in order and at most once, even under faults. In a healthy cluster all arrive.
final class MessageClient {
    /// One process as the receiver of another.
    private struct Pair: Hashable {
        let publisher: NodeID
        let receiver: NodeID
    }

    private static let channel = Array("numbered".utf8)
    private static let burstCount = 8
    private static let pause = Duration.milliseconds(400)
    /// How long a message may take in a healthy cluster, whose members may first have to agree on a placement.
    private static let deliveryTime = Duration.seconds(3)

    private var chance: RandomStream
    /// The publisher of each message, by its number.
    private var publishers: [NodeID] = []
    private var received: [Pair: [Int]] = [:]

    init(chance: RandomStream) { self.chance = chance }

    func start(in world: World) {
        world.cluster.messageObservers.append { [unowned world] in self.receive($0, at: $1, in: world) }
        world.schedule(at: world.now + world.scenario.workload.beginning) { self.beginBurst(in: $0) }
    }

    private func beginBurst(in world: World) {
        guard world.now < .zero + (world.scenario.workload.end ?? world.scenario.duration) else { return }
        world.schedule(at: world.now + chance.exponential(mean: Self.pause)) { self.beginBurst(in: $0) }
        guard let life = chance.runningLife(in: world) else { return }
        var time = world.now
        for _ in 0..<Self.burstCount {
            world.schedule(at: time) { self.publish(at: life, in: $0) }
            time = time + chance.exponential(mean: .milliseconds(2))
        }
    }

    private func publish(at life: MemberLife, in world: World) {
        guard isServing(life, in: world), !world.members[life.member].isPaused(at: world.now) else { return }
        let (number, beganAt, table) = (publishers.count, world.now, life.replica.ownership.table)
        publishers.append(life.replica.node)
        let receivers = world.members.compactMap(\.life).filter { table.index(of: $0.id) != nil }
        world.cluster.publish(
            ChannelMessage(channel: Self.channel, content: Array("\(number)".utf8)), at: life)
        world.schedule(at: beganAt + Self.deliveryTime) { [self] world in
            guard world.model.windows.isHealthy(since: beganAt), isServing(life, in: world) else {
                return world.inspector.excuse(.messages, in: world)
            }
            for receiver in receivers where isServing(receiver, in: world) {
                let pair = Pair(publisher: life.replica.node, receiver: receiver.replica.node)
                let hasArrived = received[pair]?.lastIndex(of: number) != nil
                let finding = "message \(number) of \(life.id) has not reached \(receiver.id)"
                world.inspector.report(.messages, hasArrived ? nil : finding, in: world)
            }
        }
    }

    private func isServing(_ life: MemberLife, in world: World) -> Bool {
        world.members[life.member].life === life && life.replica.servesUsers
    }

    private func receive(_ message: ChannelMessage, at life: MemberLife, in world: World) {
        guard message.channel == Self.channel,
            let number = Int(String(decoding: message.content, as: UTF8.self))
        else { return }
        let pair = Pair(publisher: publishers[number], receiver: life.replica.node)
        let last = received[pair]?.last ?? -1
        received[pair, default: []].append(number)
        let finding = "\(life.id) has got message \(number) of \(pair.publisher) after message \(last)"
        world.inspector.report(.messages, number > last ? nil : finding, in: world)
    }
}
