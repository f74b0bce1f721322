import GridDeterminism
import GridVersioning
import Testing

@testable import GridNode

@Suite("Deletions that nobody needs any more")
struct HorizonAgreementTests {
    private func stamp(_ seconds: UInt64) -> HybridTimestamp {
        HybridTimestamp(wall: WallTime(milliseconds: seconds * 1_000), counter: 0)
    }

    private func progress(
        _ delivered: UInt64, placedAt: UInt64 = 0, placement: UInt64 = 7
    ) -> HorizonAgreement.Progress {
        HorizonAgreement.Progress(
            placement: placement, placedAt: stamp(placedAt), delivered: stamp(delivered))
    }

    @Test("All writes have arrived up to the least of what all members say")
    func least() {
        var horizon = HorizonAgreement(comparingTime: .seconds(10))
        #expect(horizon.receive(progress(100), from: 0, of: 3) == nil)
        #expect(horizon.receive(progress(90), from: 2, of: 3) == nil)
        #expect(horizon.receive(progress(95), from: 1, of: 3) == stamp(90))
        #expect(horizon.receive(progress(105), from: 2, of: 3) == stamp(95))
    }

    @Test("After a change of ownership it takes until the owners have compared their copies")
    func comparing() {
        var horizon = HorizonAgreement(comparingTime: .seconds(10))
        _ = horizon.receive(progress(100, placedAt: 95), from: 0, of: 2)
        #expect(horizon.receive(progress(104), from: 1, of: 2) == nil)
        _ = horizon.receive(progress(106, placedAt: 95), from: 0, of: 2)
        #expect(horizon.receive(progress(107), from: 1, of: 2) == stamp(106))
    }

    @Test("Rounds are short until the first agreement, and what was heard waits for a full round")
    func hurry() {
        var horizon = HorizonAgreement(comparingTime: .zero)
        horizon.beginRound(among: 3, at: .zero)
        horizon.hurry(placedAs: 7, at: .zero)
        #expect(horizon.nextRoundAt == .zero + .seconds(1))

        horizon.hear(stamp(5), placedAs: 7)
        horizon.hurry(placedAs: 7, at: .zero)

        #expect(horizon.nextRoundAt == .zero + .seconds(5))
    }

    @Test("What was said under another placement does not count")
    func placements() {
        var horizon = HorizonAgreement(comparingTime: .zero)
        _ = horizon.receive(progress(100), from: 0, of: 2)
        #expect(horizon.receive(progress(100, placement: 8), from: 1, of: 2) == nil)

        horizon.hear(stamp(5), placedAs: 7)
        #expect(horizon.takeHeard(placedAs: 8) == nil)
        horizon.hear(stamp(5), placedAs: 7)
        #expect(horizon.takeHeard(placedAs: 7) == stamp(5))
        #expect(horizon.takeHeard(placedAs: 7) == nil)
    }

    @Test(
        "Nobody waits for the fixed time once every member has compared its copies since the latest placement"
    )
    func compared() {
        var horizon = HorizonAgreement(comparingTime: .seconds(660))
        var reports = [progress(130, placedAt: 90), progress(130, placedAt: 100)]
        reports[1].comparedSince = stamp(120).wall
        _ = horizon.receive(reports[1], from: 1, of: 2)

        let stamps = [0, 95, 104, 105].map { (second: UInt64) in
            reports[0].comparedSince = stamp(second).wall
            return horizon.receive(reports[0], from: 0, of: 2)
        }

        #expect(stamps == [nil, nil, nil, stamp(130)])
    }
}
