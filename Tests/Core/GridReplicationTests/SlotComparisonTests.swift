import GridDeterminism
import GridIdentity
import GridStore
import GridVersioning
import Testing

@testable import GridReplication

/// One owner's copy of a slot, as a comparison sees it.
private struct Copy {
    var versions: [KeyVersion]
    var evictedStamp: UInt64 = 0

    func answer(to question: SlotQuestion) -> SlotAnswer {
        guard case .symbols(_, let start, let count) = question else { return .different }
        return SlotAnswer(
            holding: versions.sorted(), evictedStamp: evictedStamp, to: start..<start + count)
    }
}

@Suite("Comparison of slots")
struct SlotComparisonTests {
    private let slot = KeySlot(index: 7)

    private func held(_ key: Int, _ stamp: UInt64) -> KeyVersion {
        KeyVersion(timestamp: stamp, keyHash: UInt32(key), origin: 1)
    }

    private func compare(
        _ own: Copy, with other: Copy, isHandoff: Bool = false, lostAt: HybridTimestamp = .zero
    ) -> SlotDifference? {
        var comparison =
            isHandoff
            ? SlotComparison(of: slot, digest: 1, isHandoff: true, lostAt: lostAt)
            : SlotComparison(repairing: slot)
        for _ in 0..<1_000 {
            let answer = other.answer(to: comparison.ask(firstSymbolCount: 4))
            let difference = comparison.receive(
                answer, ownEvictedStamp: own.evictedStamp, ownVersions: { own.versions.sorted() })
            if let difference { return difference }
        }
        return nil
    }

    @Test(
        "Each side gets the newer versions of the other, whatever the number of entries",
        arguments: [0, 5_000])
    func bothWays(commonCount: Int) {
        let common = (0..<commonCount).map { held(1_000 + $0, 50) }
        let own = Copy(versions: common + [held(1, 10), held(2, 20), held(3, 9)])
        let other = Copy(versions: common + [held(1, 11), held(2, 19), held(4, 8)])

        let difference = compare(own, with: other)

        #expect(difference?.toSend == SlotSelection([held(2, 20), held(3, 9)]))
        #expect(difference?.toRequest == SlotSelection([held(1, 11), held(4, 8)]))
    }

    @Test("What an owner has evicted is not given back, but what it holds an older version of is")
    func eviction() {
        let common = (0..<100).map { held(1_000 + $0, 50) }
        let own = Copy(versions: common + [held(1, 10), held(2, 20), held(3, 40)], evictedStamp: 0)
        let other = Copy(versions: common + [held(2, 5), held(4, 8)], evictedStamp: 30)

        #expect(compare(own, with: other)?.toSend == SlotSelection([held(2, 20), held(3, 40)]))
        #expect(compare(own, with: other)?.withheld == SlotSelection([held(1, 10)]))
        #expect(compare(own, with: other)?.mayReplace == true)
        #expect(compare(own, with: other)?.toRequest == SlotSelection([held(4, 8)]))
        #expect(compare(other, with: own)?.toSend == SlotSelection([held(4, 8)]))
        #expect(compare(other, with: own)?.toRequest == SlotSelection([held(2, 20), held(3, 40)]))
    }

    @Test("A new owner gets everything")
    func handoff() {
        let own = Copy(versions: (1...50).map { held($0, 10) })

        let empty = compare(own, with: Copy(versions: []), isHandoff: true)
        let almost = compare(own, with: Copy(versions: Array(own.versions.dropLast())), isHandoff: true)

        #expect(empty?.toSend == .everything)
        #expect(almost?.toSend == SlotSelection([held(50, 10)]))
    }

    @Test(
        "An owner that was away does not get the old versions of what it has evicted, but all that was written meanwhile"
    )
    func returnOfEvictingOwner() {
        let own = Copy(versions: (1...50).map { held($0, 10) } + [held(51, 60), held(52, 100)])
        let lostAt = HybridTimestamp(packed: 50)

        for held in [[], Array(own.versions.prefix(20))] {
            let other = Copy(versions: held, evictedStamp: 99)
            let difference = compare(own, with: other, isHandoff: true, lostAt: lostAt)
            #expect(difference?.toSend == SlotSelection([self.held(51, 60), self.held(52, 100)]))
        }
        let newcomer = Copy(versions: [], evictedStamp: 99)
        #expect(compare(own, with: newcomer, isHandoff: true)?.toSend == .everything)
    }

    @Test("The difference of slots that have next to nothing in common is unknown, and not empty")
    func foreignCopies() {
        let own = Copy(versions: (0..<20_000).map { held($0, 10) }, evictedStamp: 5)
        let other = Copy(versions: (0..<20_000).map { held($0, 11) })

        #expect(compare(own, with: other) == .unknown)
    }

    @Test("Answers that do not fit the questions leave the difference unknown")
    func misfits() {
        var comparison = ReplicaComparison()
        comparison.begin(repairing: SlotSet([slot]))
        _ = comparison.ask()
        let repaired = comparison.receive([], ownEvictedStamp: { _ in 0 }, ownVersions: { _ in [] })
        #expect(repaired.map(\.difference) == [.unknown])
        #expect(comparison.isEmpty)
    }

    @Test(
        "A slot of which the new owner has next to nothing is sent without a listing, unless something was evicted here",
        arguments: [(64, 0, true), (63, 0, false), (64, 1, false)] as [(Int, UInt64, Bool)])
    func withoutListing(ownCount: Int, evictedStamp: UInt64, isSentWhole: Bool) {
        var comparison = SlotComparison(of: slot, digest: 1, isHandoff: true)
        comparison.leastOwnCount = ownCount

        let difference = comparison.receive(
            .versions([held(1, 2)], evictedStamp: 0), ownEvictedStamp: evictedStamp,
            ownVersions: { [held(2, 2)] })

        #expect((difference?.toSend == .everything) == isSentWhole)
    }

    @Test("Only a few slots are listed at once")
    func slotsAtOnce() {
        var comparison = ReplicaComparison()
        comparison.begin(repairing: SlotSet((0..<100).map { KeySlot(index: $0) }))
        var listedCount = 0
        var rounds = 0

        while !comparison.isEmpty, rounds < 100 {
            rounds += 1
            let questions = comparison.ask()
            #expect(questions.count <= 8)
            _ = comparison.receive(
                questions.map { Copy(versions: [held(1, 2)]).answer(to: $0) }, ownEvictedStamp: { _ in 0 },
                ownVersions: { _ in
                    listedCount += 1
                    return [held(1, 1)]
                })
        }

        #expect(rounds == 13)
        #expect(listedCount == 100)
    }
}

@Suite("Comparisons of many slots")
struct ReplicaComparisonTests {
    @Test("The hottest slots are handed over first, then the others in order")
    func hottestFirst() {
        let slots = SlotSet((0..<5).map { KeySlot(index: $0) })
        let digests = SlotDigests(sums: [UInt64](repeating: 1, count: KeySlot.count), evicting: SlotSet())
        var comparison = ReplicaComparison()
        comparison.begin(
            comparing: slots, digests: digests, isHandoff: true,
            hottest: [3, 9, 1, 3].map { KeySlot(index: $0) })

        let order = comparison.ask().map(\.slot.index)

        #expect(order.prefix(2) == [3, 1])
        #expect(order.sorted() == [0, 1, 2, 3, 4])
    }
}
