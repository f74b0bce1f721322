import GridDeterminism
import GridIdentity
import Testing

@testable import GridNode

@Suite("The state of each slot")
struct SlotTableTests {
    private let replica = makeReplica(0)
    private let small = makeOwnership(local: 0, count: 1)
    private let large = makeOwnership(local: 0, count: 4)

    /// A slot that the first member loses when three more join.
    private func lostSlot() throws -> KeySlot {
        try #require(small.localSlots.subtracting(large.localSlots).sorted.first)
    }

    @Test("A slot goes from absent through syncing, serving and draining back to absent")
    func cycle() throws {
        let slot = try lostSlot()
        var states = [replica.slots.state(of: slot)]
        for step in [
            { replica.slots.publish(small) }, { replica.slots.receivedWhole(SlotSet([slot]), at: .zero) },
            { replica.slots.publish(large) }, { replica.slots.disposed(of: SlotSet([slot])) },
        ] {
            step()
            states.append(replica.slots.state(of: slot))
        }

        #expect(states == [.absent, .syncing, .serving, .draining, .absent])
    }

    @Test("A slot that comes back while it drains has to sync again")
    func regained() throws {
        replica.slots.publish(small)
        replica.slots.settleEverything()
        replica.slots.publish(large)
        replica.slots.publish(small)

        #expect(replica.slots.state(of: try lostSlot()) == .syncing)
        #expect(replica.slots.syncedCount == large.localSlots.count)
        #expect(replica.slots.drainingSlots == SlotSet())
    }

    @Test("A stray entry makes only a slot of others drain")
    func strays() throws {
        let (foreign, own) = (try lostSlot(), try #require(large.localSlots.sorted.first))
        replica.slots.publish(large)

        for slot in [foreign, own] { replica.slots.noteStray(in: slot) }

        #expect(replica.slots.drainingSlots.sorted == [foreign])
        #expect([replica.slots.takeStrayNote(), replica.slots.takeStrayNote()] == [true, false])
    }

    @Test("A node that takes requests again answers for its slots only after the next placement")
    func returning() {
        replica.slots.publish(small)
        replica.slots.advance(by: .refuseRequests)
        replica.slots.advance(by: .acceptRequests)
        #expect(replica.slots.ownedCount == 0)

        replica.slots.publish(small)
        #expect(replica.slots.ownedCount == 16_384)
    }

    @Test("A node that leaves serves, then refuses its users, then stops")
    func leaving() {
        let stages = [Lifecycle.Event.beginLeaving, .refuseRequests, .announceLeaving].map { event in
            replica.slots.advance(by: event)
            return replica.slots.lifecycle
        }

        #expect(stages == [.handingOff, .closing, .stopped])
    }

    @Test(
        "No order of transitions leaves a slot in two states, or takes back that the node was complete",
        arguments: [UInt64(1), 2, 3])
    func anyOrder(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        var wasComplete = false
        for _ in 0..<200 {
            let some = SlotSet((0..<50).map { _ in KeySlot(index: UInt16(random.next() % 16_384)) })
            switch random.next() % 8 {
            case 0: replica.slots.publish([small, large, .none][Int(random.next() % 3)])
            case 1: replica.slots.receivedWhole(some, at: .zero)
            case 2: replica.slots.settleEverything(except: some)
            case 3: replica.slots.unsettle(some)
            case 4: for slot in some.sorted { replica.slots.noteStray(in: slot) }
            case 5: replica.slots.disposed(of: some)
            case 6: replica.slots.advance(by: .refuseRequests)
            default: replica.slots.advance(by: .acceptRequests)
            }
            replica.slots.checkInvariants()
            #expect(replica.slots.hasCaughtUp() || !wasComplete)
            if replica.slots.ownedCount > 0 { wasComplete = replica.slots.hasCaughtUp() }
        }
    }

    @Test("Neither a handoff before the first placement nor the end of the wait passes for having all slots")
    func catchingUp() throws {
        let slot = SlotSet([try #require(large.localSlots.sorted.first)])

        replica.slots.receivedWhole(slot, at: .zero)
        replica.slots.publish(large)
        replica.slots.settleEverything(except: slot)
        #expect(replica.slots.hasCaughtUp() == false)

        replica.slots.receivedWhole(slot, at: .zero)
        replica.slots.unsettle(.all)
        #expect(replica.slots.hasCaughtUp() == true)
    }
}
