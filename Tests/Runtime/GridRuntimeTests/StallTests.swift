import GridDeterminism
import GridRuntime
import Testing

@Suite("Stalls")
struct StallTests {
    /// The stall that a loop finds after its clocks have advanced by so many milliseconds.
    private func stall(after elapsed: Int, wall: Int? = nil) -> Stall? {
        var detector = Stall.Detector()
        let start = WallTime(milliseconds: 100_000)
        #expect(detector.noteRunning(at: .zero, wall: start) == nil)
        let end = WallTime(milliseconds: UInt64(100_000 + (wall ?? elapsed)))
        return detector.noteRunning(at: .zero + .milliseconds(elapsed), wall: end)
    }

    @Test("A pause is a stall from two seconds on, even if the wall clock is set back")
    func length() {
        #expect(stall(after: 1_999) == nil)
        #expect(stall(after: 2_000) != nil)
        #expect(stall(after: 2_000, wall: -60_000) != nil)
    }

    @Test(
        "Input is old unless the kernel has seen it arrive in the last two seconds of the stall",
        arguments: [(11_000, true), (2_000, true), (1_999, false), (101, false), (0, true), (nil, true)]
            as [(Int?, Bool)])
    func age(silence: Int?, isOld: Bool) {
        #expect(stall(after: 12_000)?.hasAged(inputAfter: silence.map { .milliseconds($0) }) == isOld)
    }

    @Test(
        "After a step of the wall clock alone, input is old only by the kernel's record",
        arguments: [(11_000, true), (0, false), (nil, false)] as [(Int?, Bool)])
    func step(silence: Int?, isOld: Bool) {
        let stall = stall(after: 250, wall: 12_000)

        #expect(stall?.hasAged(inputAfter: silence.map { .milliseconds($0) }) == isOld)
    }

    @Test("Only a connection that is accepted as the stall ends has waited through it")
    func accepting() {
        #expect(stall(after: 5_000)?.hasDelayed(acceptAt: .zero + .milliseconds(5_100)) == true)
        #expect(stall(after: 5_000)?.hasDelayed(acceptAt: .zero + .milliseconds(5_101)) == false)
    }
}
