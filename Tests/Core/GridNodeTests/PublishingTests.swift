import GridDeterminism
import GridIdentity
import GridLink
import GridReplication
import Testing

@testable import GridNode

@Suite("Data planes: messages to channels")
struct PublishingTests {
    private let cluster = PlaneCluster(4)
    private let message = ChannelMessage(channel: bytes("news"), content: bytes("hello"))

    /// Publishes at one member, and returns what each one gets.
    private func publish(at number: Int, to receiver: NodeID? = nil) -> [[ChannelMessage]] {
        let stations = cluster.wire.stations
        var received = stations.map { _ in [ChannelMessage]() }
        for (index, station) in stations.enumerated() {
            station.onEffects = { effects in received[index] += effects.messages }
        }
        cluster.wire.run(number) { $0.publish(message, to: receiver, at: $1, into: &$2) }
        cluster.wire.advance(by: .seconds(1))
        return received
    }

    @Test("Every member gets a message once")
    func everybody() {
        #expect(publish(at: 1) == [[message], [message], [message], [message]])
    }

    @Test("A message for one member goes to no other")
    func oneMember() {
        #expect(publish(at: 1, to: identity(3).node) == [[], [], [], [message]])
    }

    @Test("A member that is down does not get it later, and the others do not wait for it")
    func absentMember() {
        cluster.wire.stations[2].isDown = true
        #expect(publish(at: 0) == [[message], [message], [], [message]])

        cluster.wire.stations[2].isDown = false
        cluster.wire.advance(by: .seconds(10))
        #expect(publish(at: 0) == [[message], [message], [message], [message]])
    }
}
