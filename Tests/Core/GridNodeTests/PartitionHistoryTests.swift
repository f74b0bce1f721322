import GridDeterminism
import GridWire
import Testing

@testable import GridNode

@Suite("Members that were apart for long")
struct PartitionHistoryTests {
    /// A side whose deletions are remembered for eight hours, and the hour that it has come to.
    private struct Side {
        var partitionHistory = PartitionHistory()
        var hour = 1_000

        /// Goes on for one hour with each number of members.
        func living(_ memberCounts: [Int], as view: UInt64, after pause: Int = 0) -> Side {
            var side = self
            side.hour += pause
            side.partitionHistory.hasDeletions = true
            for count in memberCounts {
                side.hour += 1
                let wall = WallTime(milliseconds: UInt64(side.hour) * 3_600_000)
                side.partitionHistory.advance(
                    to: wall, period: .seconds(3_600), memberCount: count, view: view)
            }
            return side
        }

        /// Whether it gives up its old entries when it meets `other`.
        func yields(to other: Side) -> Bool {
            other.partitionHistory.prevails(over: partitionHistory)
                && partitionHistory.hasDiverged(from: other.partitionHistory, after: .seconds(4 * 3_600))
        }
    }

    private static func hours(_ count: Int, of memberCount: Int) -> [Int] {
        Array(repeating: memberCount, count: count)
    }

    private let whole = Side().living(hours(20, of: 5), as: 0)

    @Test(
        "The smaller side gives up what is old, after five generations and not before",
        arguments: [1, 4, 5, 16, 100])
    func sides(hourCount: Int) {
        let small = whole.living(Self.hours(hourCount, of: 2), as: 9)
        let large = whole.living(Self.hours(hourCount, of: 3), as: 1)

        #expect(small.yields(to: large) == (hourCount >= 5))
        #expect(!large.yields(to: small))
    }

    @Test("Of equal sides one keeps everything, however many meet at once", arguments: [2, 5])
    func equalSides(count: UInt64) {
        let sides = (1...count).map { whole.living(Self.hours(8, of: 1), as: $0) }

        #expect(sides.count { side in !sides.contains(where: side.yields) } == 1)
    }

    @Test("A side does not prevail because it was slow to miss the others, or has begun the next period")
    func inflated() {
        let large = whole.living(Self.hours(5, of: 3), as: 1)

        #expect(whole.living([5, 2, 2, 2, 2], as: 9).yields(to: large))
        #expect(whole.living([2, 2, 2, 2, 2, 50], as: 9).yields(to: large))
    }

    @Test("Who stood still yields even to a single member that went on; when all stood still, nobody does")
    func standstill() {
        let sleeper = whole.living([5], as: 0, after: 29)

        #expect(sleeper.yields(to: whole.living(Self.hours(30, of: 1), as: 1)))
        #expect(!sleeper.yields(to: whole.living([5, 4], as: 1, after: 28)))
    }

    @Test("A cluster does not yield to a crowd of new processes, nor to an equal one that began later")
    func strangers() {
        let crowd = Side().living([100, 100, 100], as: 9, after: 17)
        let younger = Side().living(Self.hours(19, of: 5), as: 9, after: 1)

        #expect(whole.partitionHistory.prevails(over: crowd.partitionHistory))
        #expect(whole.partitionHistory.prevails(over: younger.partitionHistory))
    }

    @Test(
        "A side that has slept yields to one that was founded meanwhile, before and after its next generation",
        arguments: [[], [5]])
    func foundedDuringSleep(afterWaking: [Int]) {
        let awake = Side().living(Self.hours(8, of: 1), as: 9, after: 20)
        let sleeper = whole.living(afterWaking, as: 0, after: 7)

        #expect(sleeper.yields(to: awake))
        #expect(!awake.yields(to: sleeper))
    }

    @Test("A clock that was set back for a moment estranges nobody")
    func setBack() {
        #expect(!whole.living([5], as: 0, after: -500).living([5], as: 0, after: 498).yields(to: whole))
    }

    @Test("Nothing is given up to a side that has never deleted anything")
    func noDeletions() {
        var large = whole.living(Self.hours(9, of: 3), as: 1)
        large.partitionHistory.hasDeletions = false

        #expect(!whole.living(Self.hours(9, of: 2), as: 9).yields(to: large))
    }

    @Test("A lineage is read as it was written, and no part of it is")
    func wire() throws {
        var writer = WireWriter()
        writer.write(whole.partitionHistory)
        let written = writer.takeBytes()

        for count in 0...written.count {
            var reader = WireReader(written.span.extracting(first: count))
            let partitionHistory = try? reader.readPartitionHistory()
            #expect(partitionHistory == (count == written.count ? whole.partitionHistory : nil))
        }
    }
}
