import GridDeterminism
import GridNode
import GridReplication
import Testing

@Suite("Turns at the request gate")
struct RequestGateTests {
    private let gate = RequestGate(for: DataPlaneConfiguration(), byteLimit: 1 << 20)
    private let now = Instant(nanoseconds: 1_000_000_000)

    @Test("Large requests wait for each other, and small ones do not wait for them")
    func lanes() {
        #expect(gate.obstacle(byteCount: 2 << 20, at: now) == nil)
        _ = gate.charge(byteCount: 2 << 20, at: now)

        #expect(gate.obstacle(byteCount: 5_000, at: now) != nil)
        #expect(gate.obstacle(byteCount: 4_000, at: now) == nil)
    }

    @Test("Urgent requests overtake the others, but do not starve them")
    func urgency() throws {
        _ = gate.obstacle(byteCount: 1 << 20, at: now)
        let charge = gate.charge(byteCount: 1 << 20, at: now)
        let lane = try #require(gate.obstacle(byteCount: 5_000, at: now))
        var forwarded = ""
        for _ in 0..<2 { gate.wait(in: lane) { forwarded += "-" } }
        for _ in 0..<70 { gate.wait(in: lane, isUrgent: true) { forwarded += "u" } }

        gate.release(charge, with: .missing, at: now)

        #expect(gate.serve(at: now, clock: { now }) == nil)
        #expect(forwarded.split(separator: "-", omittingEmptySubsequences: false).map(\.count) == [64, 6, 0])
    }

    @Test("Costly turns leave the thread time for others")
    func time() {
        var clock = now
        for _ in 0..<100 { gate.wait(in: gate.lane(byteCount: 1)) { clock = clock + .milliseconds(1) } }

        let next = gate.serve(at: now) { clock }

        #expect(next == now)
        #expect(clock == now + .milliseconds(8))
    }
}
