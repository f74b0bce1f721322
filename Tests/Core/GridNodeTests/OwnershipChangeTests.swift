import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
import Testing

@testable import GridNode

@Suite("Ownership changes")
struct OwnershipChangeTests {
    /// The ownership that `local` sees among `members`, with outboxes of its own.
    private func ownership(
        of members: [NodeID], local: NodeID, replicaCount: Int = 2
    ) -> Ownership {
        let table = PlacementTable(
            members: members.map { RingMember(id: $0) },
            configuration: PlacementConfiguration(virtualNodeCount: 64, replicaCount: replicaCount))
        let outboxes = table.members.enumerated().map { index, member in
            member.id == local
                ? nil : Outbox(peer: member.id, address: identity(index).address, number: UInt32(index))
        }
        return Ownership(
            table: table, localIndex: table.index(of: local),
            addresses: table.members.indices.map { identity($0).address }, outboxes: outboxes)
    }

    private func node(_ number: Int, epoch: UInt64 = 1) -> NodeID {
        NodeID(name: "node-\(number)", epoch: epoch)
    }

    private func slotCount(_ ownership: Ownership, _ number: Int) -> Int? {
        ownership.outboxes[number]?.statistics.waitingSlotCount
    }

    private func ownedSlots(_ ownership: Ownership, by members: [Int]) -> Int {
        (0..<UInt16(KeySlot.count)).count { index in
            let owners = ownership.table.owners(of: KeySlot(index: index)).map { Int($0) }
            return members.allSatisfy { owners.contains($0) }
        }
    }

    @Test("Of the others, those who owned a slot before are asked first")
    func formerOwners() {
        let members = (0..<40).map { node($0) }
        let former = ownership(of: members, local: node(0), replicaCount: 1).table
        let table = PlacementTable(
            members: (members + [node(99)]).map { RingMember(id: $0) },
            configuration: PlacementConfiguration(virtualNodeCount: 64, replicaCount: 1))
        let present = Ownership(
            table: table, localIndex: table.index(of: node(0)),
            addresses: table.members.indices.map { identity($0).address },
            outboxes: table.members.map { _ in nil }, former: former)

        for slot in table.slots(ownedBy: table.index(of: node(99)) ?? 0).sorted {
            let owner = former.members[Int(former.owners(of: slot)[0])].id
            guard owner != node(0) else { continue }
            #expect(present.nodes(present.bystanders(of: slot, limit: 1)) == [owner])
        }
    }

    @Test("A write that waits for a former owner goes to its successor, with its own stamp")
    func rerouting() throws {
        let old = ownership(of: (0..<3).map { node($0) }, local: node(0))
        let new = ownership(of: (0..<4).map { node($0) }, local: node(0))
        let slot = try #require(
            (0..<UInt16(KeySlot.count)).lazy.map { KeySlot(index: $0) }.first { slot in
                [old, new].map { $0.table.owners(of: slot).sorted() } == [[1, 2], [1, 3]]
            })
        let version = Version(
            timestamp: HybridTimestamp(wall: WallTime(milliseconds: 5), counter: 0),
            origin: OriginTag(rawValue: 1))
        let form = StoredForm(metadata: EntryMetadata(version: version), bytes: bytes("value"))
        _ = old.outboxes[2]?.enqueue(bytes("key"), in: slot, carrying: form)

        let woken = OwnershipChange(from: old, to: new).rerouteCarried(
            by: makeReplica(0), at: version.timestamp.wall)

        #expect(woken.map(\.peer) == [node(3)])
        #expect(new.outboxes[3]?.carried.map(\.form) == [form])
    }

    @Test(
        "A new owner keeps what it has carried only if its clock can follow the stamp",
        arguments: [100, 60_000])
    func keepingCarried(lead: UInt64) throws {
        let old = ownership(of: (0..<3).map { node($0) }, local: node(0))
        let new = ownership(of: (0..<2).map { node($0) }, local: node(0))
        let key = try #require((0..<100).map { bytes("key \($0)") }.first { !old.owns(KeySlot(of: $0.span)) })
        let (wall, slot, replica) = (WallTime(milliseconds: 1_000), KeySlot(of: key.span), makeReplica(0))
        let stamp = HybridTimestamp(wall: wall + .milliseconds(lead), counter: 0)
        let metadata = EntryMetadata(version: Version(timestamp: stamp, origin: OriginTag(rawValue: 1)))
        _ = old.outboxes[2]?.enqueue(key, in: slot, carrying: StoredForm(metadata: metadata, bytes: [1]))

        _ = OwnershipChange(from: old, to: new).rerouteCarried(by: replica, at: wall)

        #expect((replica.store.metadata(forKey: key.span, in: slot) != nil) == (lead == 100))
        #expect((replica.clock.latest >= stamp) == (lead == 100))
    }

    @Test("The founder gains all slots, which nobody else holds")
    func founding() {
        let change = OwnershipChange(from: .none, to: ownership(of: [node(0)], local: node(0)))

        #expect(change.gained.count == 16_384)
        #expect(change.gained.allSatisfy { !change.isHeldElsewhere($0) })
    }

    @Test(
        "Who joins may miss something in every slot; who was there sends exactly the slots that the joiner owns"
    )
    func joining() {
        let old = ownership(of: [node(0), node(1)], local: node(0))
        let new = ownership(of: [node(0), node(1), node(2)], local: node(0))
        let joiner = ownership(of: [node(0), node(1), node(2)], local: node(2))

        let joined = OwnershipChange(from: .none, to: joiner)
        #expect(joined.gained.count == ownedSlots(joiner, by: [2]))
        #expect(joined.gained.allSatisfy { joined.isHeldElsewhere($0) })

        let change = OwnershipChange(from: old, to: new)
        #expect(change.gained.isEmpty)
        #expect(change.enqueueHandoffs(of: old.localSlots).map(\.peer) == [node(2)])
        #expect(slotCount(new, 2) == ownedSlots(new, by: [2]))
        #expect(slotCount(new, 1) == 0)
    }

    @Test(
        "When a member is gone, its slots go to their new owners, and nothing to those that own them still")
    func leaving() {
        let old = ownership(of: [node(0), node(1), node(2)], local: node(0))
        let new = ownership(of: [node(0), node(1)], local: node(0))

        let change = OwnershipChange(from: old, to: new)

        #expect(change.gained.count == 16_384 - ownedSlots(old, by: [0]))
        // Every slot that it gained was held by the one who is still there.
        #expect(change.gained.allSatisfy { change.isHeldElsewhere($0) })
        _ = change.enqueueHandoffs(of: old.localSlots)
        #expect(slotCount(new, 1) == ownedSlots(old, by: [0]) - ownedSlots(old, by: [0, 1]))
    }

    @Test("The owners that stay compare the slots of a primary that has failed", arguments: [true, false])
    func failedPrimary(hasFailed: Bool) {
        let old = ownership(of: [node(0), node(1), node(2)], local: node(0), replicaCount: 3)
        let new = ownership(of: [node(0), node(1)], local: node(0), replicaCount: 3)
        let change = OwnershipChange(from: old, to: new)

        _ = change.enqueueComparisons(after: hasFailed ? change.departed() : [])

        let expected = SlotSet(SlotSet.all.sorted.filter { hasFailed && old.table.primary(of: $0) == 2 })
        #expect(slotCount(new, 1) == expected.count)
    }

    @Test("Changes count as missed only when placements overlap, and a join makes no slot suspect")
    func rebalance() {
        let (two, three) = ([node(0), node(1)], [node(0), node(1), node(2)])
        var rebalance = Rebalance()
        func note(_ old: [NodeID], _ new: [NodeID], failed: [UInt16] = [], atSecond second: UInt64)
            -> [UInt64?]
        {
            let change = OwnershipChange(
                from: ownership(of: old, local: node(0)), to: ownership(of: new, local: node(0)))
            let now = Moment(
                instant: Instant(nanoseconds: second * 1_000_000_000),
                wall: WallTime(milliseconds: second * 1_000))
            rebalance.note(change, failed: failed, isHandingOff: false, at: now)
            return [rebalance.missedSince?.wall.milliseconds, UInt64(rebalance.takeSuspected().count)]
        }
        let shared = UInt64(ownedSlots(ownership(of: three, local: node(0)), by: [0, 2]))

        #expect(note(two, three, atSecond: 100) == [nil, 0])
        #expect(note(three, two, atSecond: 101) == [98_000, shared])
        #expect(note(three, two, failed: [2], atSecond: 110) == [nil, 16_384])
    }

    @Test("What a member that is gone has not confirmed, or has missed, goes to the new owner")
    func reroutedChange() throws {
        let old = ownership(of: [node(0), node(1), node(2)], local: node(0))
        let new = ownership(of: [node(0), node(1)], local: node(0))
        let key = try #require(
            (0..<100).map { bytes("key-\($0)") }.first {
                Array(old.table.owners(of: KeySlot(of: $0.span))) == [0, 2]
            })
        let version = Version(timestamp: HybridTimestamp(packed: 9), origin: OriginTag(of: node(0)))
        _ = old.outboxes[2]?.enqueue(key.span, in: KeySlot(of: key.span), version: version)
        old.outboxes[2]?.noteMissed(SlotSet([KeySlot(of: key.span)]), since: .zero)
        let change = OwnershipChange(from: old, to: new)

        _ = change.rerouteChanges()
        change.rerouteMissed()
        change.forgetMissedOfFormerOwners()

        #expect(new.outboxes[1]?.latestChange(of: key) == version)
        #expect(new.outboxes[1]?.missed.slots == SlotSet([KeySlot(of: key.span)]))
    }

    @Test("A slot whose former owners are all gone is held nowhere else")
    func lostSlots() {
        let old = ownership(of: [node(0), node(1)], local: node(0), replicaCount: 1)
        let new = ownership(of: [node(0)], local: node(0), replicaCount: 1)

        let change = OwnershipChange(from: old, to: new)

        #expect(change.gained.count == ownedSlots(old, by: [1]))
        #expect(change.gained.allSatisfy { !change.isHeldElsewhere($0) })
    }

    @Test("A new life of a member is a new owner of everything")
    func replacement() {
        let old = ownership(of: [node(0), node(1)], local: node(0))
        let new = ownership(of: [node(0), node(1, epoch: 2)], local: node(0))

        let change = OwnershipChange(from: old, to: new)

        #expect(change.gained.isEmpty)
        #expect(change.enqueueHandoffs(of: old.localSlots).map(\.peer) == [node(1, epoch: 2)])
        #expect(slotCount(new, 1) == 16_384)
    }

    @Test("When two halves meet, each sends the other what that one owns now")
    func merging() {
        let all = [node(0), node(1), node(2), node(3)]
        let left = OwnershipChange(
            from: ownership(of: [node(0), node(1)], local: node(0)), to: ownership(of: all, local: node(0)))
        #expect(left.gained.isEmpty)
        let new = ownership(of: all, local: node(0))
        let again = OwnershipChange(from: ownership(of: [node(0), node(1)], local: node(0)), to: new)

        _ = again.enqueueHandoffs(of: .all)

        #expect(slotCount(new, 1) == 0)
        #expect(slotCount(new, 2) == ownedSlots(new, by: [2]))
        #expect(slotCount(new, 3) == ownedSlots(new, by: [3]))
    }

    @Test("What was owned recently is handed over to new owners, although it is not owned any more")
    func ownedRecently() {
        let three = [node(0), node(1), node(2)]
        let old = ownership(of: three, local: node(0), replicaCount: 1)
        let new = ownership(of: three + [node(3)], local: node(0), replicaCount: 1)
        var lost = SlotSet()
        for slot in (0..<UInt16(KeySlot.count)).map(KeySlot.init(index:))
        where Array(old.table.owners(of: slot)) == [1] && Array(new.table.owners(of: slot)) == [3] {
            lost.insert(slot)
        }
        let change = OwnershipChange(from: old, to: new)

        _ = change.enqueueHandoffs(of: old.localSlots.union(lost))

        let gainedFromLocal = change.newOwnerCount(of: 3) { Array(old.table.owners(of: $0)) == [0] }
        #expect(lost.count > 1_000)
        #expect(slotCount(new, 3) == lost.count + gainedFromLocal)
    }
}

extension OwnershipChange {
    /// How many slots that fulfil the condition have this member as a new owner.
    fileprivate func newOwnerCount(of member: UInt16, where isCounted: (KeySlot) -> Bool) -> Int {
        (0..<UInt16(KeySlot.count)).map(KeySlot.init(index:)).count { slot in
            isCounted(slot) && newOwners(of: slot).contains(member)
        }
    }
}
