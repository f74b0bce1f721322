import GridDeterminism
import GridIdentity
import GridPlacement
import GridReplication
import Testing

@testable import GridNode

@Suite("Turns at the request gate")
struct RequestGateTests {
    private let gate = RequestGate(for: DataPlaneConfiguration(), byteLimit: 1 << 20)
    private let now = Instant(nanoseconds: 1_000_000_000)
    private let cluster = PlaneCluster(4)

    init() { gate.follow(cluster.replicas[0].ownership) }

    /// The lane of a write whose primary is `member`.
    private func lane(to member: UInt16, _ concern: WriteConcern = .one, byteCount: Int = 1) -> RequestLane {
        let update = EntryUpdate(key: cluster.key(ownedBy: [member, 0]), value: .store([1]))
        return gate.lane(for: .update(update, concern: concern), byteCount: byteCount)
    }

    /// Begins requests until the lane has no room.
    @discardableResult
    private func fill(_ lane: RequestLane, byteCount: Int = 1) -> [RequestGate.Charge] {
        (0..<10_000).compactMap { _ in
            gate.isOpen(lane, at: now) ? gate.charge(lane, byteCount: byteCount, at: now) : nil
        }
    }

    @Test("Large requests wait for each other, and small ones do not wait for them")
    func lanes() {
        #expect(fill(lane(to: 1, byteCount: 2 << 20), byteCount: 2 << 20).count == 1)

        #expect(!gate.isOpen(lane(to: 1, byteCount: 5_000), at: now))
        #expect(gate.isOpen(lane(to: 1, byteCount: 4_000), at: now))
    }

    @Test("A member that does not answer holds up no request for another", arguments: [1, 5_000, 16 << 20])
    func slowMember(byteCount: Int) {
        let slow = lane(to: 1, byteCount: byteCount)
        fill(slow, byteCount: byteCount)
        gate.wait(in: slow) {}

        #expect(!gate.isOpen(slow, at: now))
        #expect(gate.isOpen(lane(to: 2, byteCount: byteCount), at: now))
    }

    /// Calls of the library that wait in a full lane, and how they were resumed.
    private final class Calls {
        var outcomes: [Int: OperationFailure?] = [:]
        var tickets: [RequestTicket] = []
        var refusedCount: Int { outcomes.values.count { $0 != nil } }
    }

    private func queue(_ count: Int, byteCount: Int = 1, in lane: RequestLane) -> Calls {
        let calls = Calls()
        for number in 0..<count {
            calls.tickets.append(RequestTicket())
            gate.wait(in: lane, holding: calls.tickets[number], byteCount: byteCount, at: now) {
                #expect(calls.outcomes.updateValue($0, forKey: number) == nil)
            }
        }
        return calls
    }

    private func serve(after time: Duration) { _ = gate.serve(at: now + time) { now + time } }

    @Test(
        "Calls of the library beyond 128 MiB for one member are refused at once, and those for another are not"
    )
    func backlogBytes() {
        let lanes = [1, 2].map { lane(to: $0, byteCount: 1 << 20) }

        #expect(queue(200, byteCount: 1 << 20, in: lanes[0]).refusedCount == 73)
        #expect(queue(64, byteCount: 15 << 20, in: lanes[1]).refusedCount == 0)
    }

    @Test(
        "A call waits for a silent member for one write timeout, and five while it answers",
        arguments: [false, true])
    func backlogAge(isAnswering: Bool) {
        let lane = lane(to: 1)
        fill(lane)
        let calls = queue(3, in: lane)
        func sweep(after milliseconds: Int) {
            let time = now + .milliseconds(milliseconds)
            lane.backlog?.sweep(answeredAt: isAnswering ? time : now, at: time)
        }

        sweep(after: isAnswering ? 4_900 : 900)
        #expect(calls.outcomes.isEmpty)
        sweep(after: isAnswering ? 5_000 : 1_000)
        #expect(calls.refusedCount == 3)
    }

    @Test("A withdrawn call leaves the queue, and never gets its turn")
    func withdrawal() {
        let lane = lane(to: 1)
        let charges = fill(lane)
        let calls = queue(2, in: lane)

        #expect(!calls.tickets[0].abandon())
        serve(after: .milliseconds(100))
        #expect(calls.outcomes.count == 1 && calls.refusedCount == 1)
        for charge in charges { gate.release(charge, with: .missing, at: now + .milliseconds(100)) }
        serve(after: .milliseconds(100))

        #expect(calls.outcomes[1] == .some(nil))
        #expect(calls.tickets.map { $0.send() } == [false, true])
        #expect(calls.tickets[1].abandon())
    }

    @Test("What this node's own copy answers does not wait for the primary")
    func ownCopy() {
        fill(lane(to: 1))
        let key = cluster.key(ownedBy: [1, 0])

        #expect(gate.isOpen(gate.lane(for: .read(key: key, level: .one), byteCount: 1), at: now))
        #expect(gate.isOpen(lane(to: 1, .local), at: now))
        #expect(!gate.isOpen(gate.lane(for: .orderedRead(key: key), byteCount: 1), at: now))
    }

    @Test("Writes that wait for all owners do not hold up those that need only the primary")
    func concerns() {
        fill(lane(to: 1, .all))

        #expect(gate.isOpen(lane(to: 1), at: now))
    }

    @Test("All members together hold two large values, and the member that has waited gets the next")
    func total() {
        let lanes = (1...3).map { lane(to: $0, byteCount: 4 << 20) }
        let charges = lanes.flatMap { fill($0, byteCount: 4 << 20) }
        var isServed = false
        gate.wait(in: lanes[2]) { isServed = true }

        gate.release(charges[0], with: .missing, at: now)

        #expect(charges.count == 2)
        #expect(!gate.isOpen(lanes[0], at: now))
        #expect(gate.serve(at: now, clock: { now }) == nil && isServed)
    }

    @Test("A member keeps its window when another leaves, whose clients still get their turns")
    func placement() {
        let departed = lane(to: 3)
        let charges = fill(departed)
        fill(lane(to: 1))
        var isServed = false
        gate.wait(in: departed) { isServed = true }

        cluster.place(0, on: 3)
        gate.follow(cluster.replicas[0].ownership)
        gate.release(charges[0], with: .missing, at: now)

        #expect(!gate.isOpen(lane(to: 1), at: now))
        #expect(gate.serve(at: now, clock: { now }) == nil && isServed)
    }

    @Test("Urgent requests overtake the others, but do not starve them")
    func urgency() {
        let lane = lane(to: 1, byteCount: 1 << 20)
        let charges = fill(lane, byteCount: 1 << 20)
        var forwarded = ""
        for _ in 0..<2 { gate.wait(in: lane) { forwarded += "-" } }
        for _ in 0..<70 { gate.wait(in: lane, isUrgent: true) { forwarded += "u" } }

        gate.release(charges[0], with: .missing, at: now)

        #expect(gate.serve(at: now, clock: { now }) == nil)
        #expect(forwarded.split(separator: "-", omittingEmptySubsequences: false).map(\.count) == [64, 6, 0])
    }

    @Test("Lanes take turns")
    func rotation() {
        var served: [UInt16] = []
        for member: UInt16 in [1, 1, 1, 2, 2] { gate.wait(in: lane(to: member)) { served.append(member) } }

        _ = gate.serve(at: now) { now }

        #expect(served == [1, 2, 1, 2, 1])
    }

    @Test("Costly turns leave the thread time for others")
    func time() {
        var clock = now
        for _ in 0..<100 { gate.wait(in: lane(to: 1)) { clock = clock + .milliseconds(1) } }

        let next = gate.serve(at: now) { clock }

        #expect(next == now)
        #expect(clock == now + .milliseconds(8))
    }
}
