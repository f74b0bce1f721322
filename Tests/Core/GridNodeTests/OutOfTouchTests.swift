import GridDeterminism
import GridPlacement
import GridVersioning
import Testing

@testable import GridNode

@Suite("Whether a node was out of touch")
struct OutOfTouchTests {
    @Test("The time since a placement is that of the monotonic clock", arguments: [-3_600, 0, 3_600])
    func clockStep(seconds: Int) {
        let (replica, start) = (makeReplica(0), Instant(nanoseconds: 100_000_000_000))
        let wall = WallTime(milliseconds: 1_800_000_000_000)
        replica.publish(
            Ownership(
                table: .empty, localIndex: nil, addresses: [], outboxes: [],
                placedAt: HybridTimestamp(wall: wall, counter: 0), placedInstant: start))

        let answers = [1, 3].map { elapsed in
            let stepped = WallTime(milliseconds: UInt64(Int(wall.milliseconds) + (seconds + elapsed) * 1_000))
            let now = Moment(instant: start + .seconds(elapsed), wall: stepped)
            return replica.wasOutOfTouch(within: .seconds(2), before: now)
        }

        #expect(answers == [true, false])
    }
}
