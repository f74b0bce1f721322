import GridDeterminism
import Testing

@testable import GridNode

@Suite("A wall clock that is set ahead")
struct SteadyWallClockTests {
    private let never = WallTime(milliseconds: 0)

    private func moment(_ seconds: Int, ahead: Int = 0) -> Moment {
        Moment(
            instant: .zero + .seconds(seconds),
            wall: WallTime(milliseconds: 1_000_000_000) + .seconds(seconds + ahead))
    }

    @Test("A node that is alone believes a jump ahead when the clock keeps to it, and a step back at once")
    func alone() {
        var clock = SteadyWallClock()
        func reading(_ moment: Moment) -> WallTime {
            clock.reading(at: moment, stamped: never, isAlone: true)
        }
        #expect(reading(moment(0)) == moment(0).wall)
        #expect(reading(moment(10, ahead: 3_600)) == moment(10).wall)
        #expect(reading(moment(20)) == moment(20).wall)

        #expect(reading(moment(30, ahead: 3_600)) == moment(30).wall)
        #expect(reading(moment(80, ahead: 3_600)) == moment(80).wall)
        #expect(reading(moment(90, ahead: 3_600)) == moment(90, ahead: 3_600).wall)
        #expect(reading(moment(100, ahead: -5)) == moment(100, ahead: -5).wall)
    }

    @Test("A node's own stamps from before it noticed a jump do not prove that jump")
    func ownStamps() {
        var clock = SteadyWallClock()
        let start = moment(0)
        _ = clock.reading(at: start, stamped: never, isAlone: false)
        let now = Moment(instant: start.instant + .milliseconds(100), wall: start.wall + .milliseconds(1_500))

        let reading = clock.reading(at: now, stamped: clock.stampLimit, isAlone: false)

        #expect(reading == start.wall + .milliseconds(100))
    }

    @Test(
        "A member believes a jump ahead once there are stamps from then, and tells others of one that lasts")
    func together() {
        var clock = SteadyWallClock()
        _ = clock.reading(at: moment(0), stamped: never, isAlone: false)

        for seconds in [10, 69, 70, 1_000] {
            let (now, right) = (moment(seconds, ahead: 3_600), moment(seconds).wall)
            #expect(clock.reading(at: now, stamped: right, isAlone: false) == right)
            #expect(clock.stampLimit == right)
            #expect(clock.announcement(at: now) == (seconds < 70 ? right : now.wall))
        }

        let now = moment(1_001, ahead: 3_600)
        #expect(clock.reading(at: now, stamped: now.wall, isAlone: false) == now.wall)
    }

    @Test(
        "A suspend that the operating system reports is believed at once, and those before the start are not")
    func reportedSuspend() {
        var clock = SteadyWallClock()
        _ = clock.reading(at: moment(0), stamped: never, isAlone: false)
        let isDueAtStart = clock.noteSuspension(total: .seconds(9_000))
        #expect(clock.reading(at: moment(1, ahead: 3_600), stamped: never, isAlone: false) == moment(1).wall)

        let isDue = clock.noteSuspension(total: .seconds(12_600))

        let now = moment(2, ahead: 3_600)
        #expect(!isDueAtStart && isDue)
        #expect(clock.reading(at: now, stamped: never, isAlone: false) == now.wall)
        #expect(clock.skippedTime == .seconds(3_600))
    }

    @Test("A member that wakes with a wrong wall clock goes on from the stamps of others")
    func wrongAfterSuspend() {
        var clock = SteadyWallClock()
        _ = clock.reading(at: moment(0), stamped: never, isAlone: false)
        let right = moment(1, ahead: 3_600).wall

        #expect(clock.reading(at: moment(1, ahead: 7_200), stamped: right, isAlone: false) == right)
        #expect(
            clock.reading(at: moment(11, ahead: 7_200), stamped: right, isAlone: false) == right
                + .seconds(10))
        #expect(clock.skippedTime == .seconds(3_600))
    }

    @Test("Before the first reading the stamps of others say what time it is")
    func joining() {
        var clock = SteadyWallClock()
        let now = moment(0, ahead: 3_600)
        #expect(clock.reading(at: now, stamped: moment(0).wall, isAlone: true) == moment(0).wall)
        #expect(clock.reading(at: moment(5), stamped: moment(5).wall, isAlone: false) == moment(5).wall)
    }
}
