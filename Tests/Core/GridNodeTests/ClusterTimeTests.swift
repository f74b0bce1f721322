import GridDeterminism
import Testing

@testable import GridNode

@Suite("The time of the cluster")
struct ClusterTimeTests {
    private let time = ClusterTime(maximumOffset: .milliseconds(500))

    private func moment(_ seconds: Int, off milliseconds: Int = 0) -> Moment {
        Moment(
            instant: .zero + .seconds(seconds),
            wall: WallTime(milliseconds: UInt64(1_000_000_000 + seconds * 1_000 + milliseconds)))
    }

    /// By how many milliseconds the node corrects its clock once it has heard peers that lead by so many.
    private func correction(leads: [Int], peerCount: Int? = nil) -> UInt64 {
        for (peer, lead) in leads.enumerated() {
            time.hear(
                moment(1, off: lead).wall, from: "\(peer)", peerCount: peerCount ?? leads.count,
                stamped: moment(1).wall, at: moment(1)
            )
        }
        time.review(at: moment(2))
        return time.correction.wholeMilliseconds
    }

    @Test(
        "A node follows most peers to within half of the permitted offset, and an even split only up to a minute",
        arguments: [
            ([2_000, 2_000, 2_000, 2_000], 1_750), ([0, 200, 250, 100], 0), ([3_600_000, 0, 0, 0], 0),
            ([2_000, 2_000, 0, 0], 0),
            ([3_600_000, 3_600_000], 3_599_750), ([2_000], 1_750), ([3_600_000], 0), ([-2_000, -2_000], 0),
        ] as [([Int], UInt64)])
    func following(leads: [Int], expected: UInt64) { #expect(correction(leads: leads) == expected) }

    @Test("A node accepts the stamps of a clock that the median accepts, and follows none beyond")
    func leader() {
        #expect(correction(leads: [600, 200]) == 350)
        #expect(correction(leads: [800, 200]) == 0)
    }

    @Test("A time that is no longer followed stays near the stamps that were given by it")
    func outvoted() {
        #expect(correction(leads: [2_000]) == 1_750)

        time.hear(moment(2).wall, from: "c", peerCount: 2, stamped: moment(2, off: 1_750).wall, at: moment(2))

        #expect(time.adjust(moment(2)).wall == moment(2, off: 1_500).wall)
    }

    @Test("The first peer that is heard of several is not followed")
    func few() { #expect(correction(leads: [2_000], peerCount: 4) == 0) }

    @Test(
        "A step back is covered before anybody is heard again, and a step to the right time ends the correction"
    )
    func steps() {
        _ = correction(leads: [0, 0])

        #expect(time.adjust(moment(5, off: -2_000)).wall == moment(5, off: -250).wall)
        #expect(time.adjust(moment(6)).wall == moment(6).wall)
    }

    @Test("A node that has heard nobody for ten minutes goes by its own clock")
    func alone() {
        _ = correction(leads: [2_000, 2_000])

        time.review(at: moment(601))

        #expect(!time.isFollowed)
    }
}
