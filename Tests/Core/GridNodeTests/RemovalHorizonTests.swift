import GridDeterminism
import GridIdentity
import GridLink
import GridReplication
import GridStore
import GridVersioning
import Testing

@testable import GridNode

@Suite("Data planes: removal records")
struct RemovalHorizonTests {
    private let cluster = PlaneCluster()
    private let key: [UInt8]

    init() {
        key = cluster.key(ownedBy: [0, 1])
        cluster.warmUp()
    }

    private func change(_ code: CollectionOperation.Code, _ number: Int, at entry: Int = 0) {
        let operation = CollectionOperation(code, of: .set).appending(bytes("member \(number) of a window"))
        let answer = cluster.wait(for: .update(EntryUpdate(key: key, operation), concern: .one), at: entry)
        #expect(answer?.answer == applied)
    }

    /// Moves a window of ten members, a step every 20 ms.
    private func slide(_ steps: Range<Int>) {
        for number in steps {
            change(.put, number)
            change(.remove, number - 10)
            cluster.wire.advance(by: .milliseconds(20))
        }
    }

    private func sweep() {
        cluster.wire.advance(by: .seconds(1))
        for (number, replica) in cluster.replicas.enumerated() {
            _ = replica.sweep(budget: .max, at: cluster.wire.moment(of: number))
        }
    }

    /// What the records take at each owner, of which a member has about 30 bytes.
    private var byteCounts: [Int] {
        cluster.replicas[..<2].map {
            $0.answer(forKey: key.span, in: KeySlot(of: key.span), extent: .whole).form?.bytes.count ?? 0
        }
    }

    @Test("They go while the collection is written, and the last ones with the sweep")
    func healthy() {
        slide(0..<200)
        #expect(byteCounts.allSatisfy { $0 < 900 }, "\(byteCounts)")

        sweep()

        #expect(byteCounts.allSatisfy { $0 < 450 }, "\(byteCounts)")
        #expect(cluster.leftovers == [0, 0, 0])
    }

    @Test(
        "They stay while a member is silent, be it an owner or not, and go when it is back",
        arguments: [1, 2])
    func silent(number: Int) {
        cluster.wire.stations[number].isDeaf = true
        slide(0..<100)
        sweep()
        #expect(byteCounts[0] > 2_500)

        cluster.wire.undeafen(number)
        cluster.wire.advance(by: .seconds(8))
        sweep()

        #expect(byteCounts.allSatisfy { $0 < 450 }, "\(byteCounts)")
    }

    @Test("They stay while a member is held dead")
    func absent() {
        for replica in cluster.replicas { replica.completeness.absentees = [identity(9).node] }

        slide(0..<100)
        sweep()

        #expect(byteCounts.allSatisfy { $0 > 2_500 }, "\(byteCounts)")
    }

    @Test("Nobody is asked once they are gone")
    func quiet() {
        slide(0..<50)
        sweep()
        sweep()
        var byteCount = 0
        cluster.wire.onWritten = { byteCount += $1.count }

        sweep()

        #expect(byteCount == 0)
    }

    @Test("They go although the node still holds a slot of others")
    func draining() {
        let foreign = cluster.key(ownedBy: [1, 2])
        cluster.replicas[0].slots.noteStray(in: KeySlot(of: foreign.span))

        slide(0..<200)

        #expect(byteCounts.allSatisfy { $0 < 900 }, "\(byteCounts)")
    }
}
