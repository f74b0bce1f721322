import GridDeterminism
import GridIdentity
import GridReplication
import Testing

@testable import GridSidecar

@Suite("Clients that wait for counted messages before they unsubscribe")
struct DeliveryWaitTests {
    private let awaited = DeliveryWaits.Awaited(
        member: NodeID(name: "b", epoch: 1), position: MessagePosition(stream: 1, number: 9))
    private let start = Instant(nanoseconds: 1_000_000_000)

    @Test("A wait ends when the messages have arrived")
    func arrival() {
        var waits = DeliveryWaits()
        waits.append([awaited], at: start) {}

        let counts = [true, false].map { isPending in waits.takeEnded(at: start) { _ in isPending }.count }

        #expect(counts == [0, 1])
    }

    @Test("A message that never arrives delays only one wait")
    func loss() {
        var waits = DeliveryWaits()
        waits.append([awaited], at: start) {}
        let first = [5, 6].map { waits.takeEnded(at: start + .seconds($0)) { _ in true }.count }

        waits.append([awaited], at: start + .seconds(7)) {}
        let second = waits.takeEnded(at: start + .seconds(7)) { _ in true }.count

        #expect(first == [0, 1] && second == 1)
    }
}
