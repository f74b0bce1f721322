import GridCollections
import GridDeterminism
import GridIdentity
import GridLink
import GridMembership
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
import GridWire
import Testing

@testable import GridNode

private let start = Moment(instant: .zero + .seconds(1), wall: WallTime(milliseconds: 1_000_000_000_000))

private func moment(after seconds: Int) -> Moment {
    Moment(instant: start.instant + .seconds(seconds), wall: start.wall + .seconds(seconds))
}

/// The membership of a node that has founded a cluster.
private func founder() -> Membership {
    var membership = Membership(
        local: Member(id: identity(0).node, address: identity(0).address),
        configuration: MembershipConfiguration(), random: SeededRandom(seed: 1))
    var effects = MembershipEffects()
    membership.start(seeds: [], at: start.instant, into: &effects)
    return membership
}

@Suite("The placer")
struct PlacerTests {
    @Test("The same members are not placed twice")
    func once() throws {
        let replica = makeReplica(0)
        var placer = Placer(
            replica: replica, configuration: NodeConfiguration(identity: identity(0)),
            placements: PlacementMemory())
        var membership = founder()

        let first = placer.place(on: &membership, isLeaving: false, at: start)
        replica.publish(try #require(first))
        let second = placer.place(on: &membership, isLeaving: false, at: start)
        let leaving = placer.place(on: &membership, isLeaving: true, at: start)

        placer.checkInvariants()
        #expect(first?.localSlots.count == 16_384)
        #expect(second == nil)
        #expect(leaving?.localSlots.count == 0)
        #expect(leaving?.primarySlots.count == 16_384)
    }
}

@Suite("The handoff of slots")
struct HandoffTests {
    private let replica = makeReplica(0)

    /// The handoff of a node that has just joined two others.
    private func joined() -> Handoff {
        var handoff = Handoff(replica: replica, configuration: NodeConfiguration(identity: identity(0)))
        var effects = NodeEffects()
        let ownership = makeOwnership(local: 0, count: 3)
        handoff.publish(ownership, hasLeft: false, at: start, into: &effects)
        // Without the poll, as when the others have delivered, but miss a member.
        handoff.unsettleEverything(at: start)
        for number in 1...2 {
            handoff.noteDelivery(
                by: identity(number).node, placedAs: ownership.table.fingerprint, knowingEverybody: false)
        }
        return handoff
    }

    /// How many slots a node hands to each other member after its first placement.
    private func firstHandoffs(among count: Int, hasEntry: Bool) -> [Int] {
        var handoff = Handoff(replica: replica, configuration: NodeConfiguration(identity: identity(0)))
        var effects = NodeEffects()
        let (key, first) = (bytes("key"), makeOwnership(local: 0, count: count, replicaCount: 3))
        if hasEntry {
            let metadata = EntryMetadata(version: replica.nextVersion(at: start.wall))
            _ = replica.merge(key: key.span, metadata: metadata, stored: key.span, at: start.wall)
        }
        handoff.publish(first, hasLeft: false, at: start, into: &effects)
        return first.outboxes.compactMap { $0?.statistics.waitingSlotCount }
    }

    @Test(
        "A joiner hands off nothing, unless it was given entries before", arguments: [2, 3], [false, true])
    func firstPlacement(count: Int, hasEntry: Bool) {
        #expect(
            firstHandoffs(among: count, hasEntry: hasEntry)
                == Array(repeating: hasEntry ? 1 : 0, count: count - 1))
    }

    #if GRID_PLANTED_DEFECTS
        @Test("That test finds a joiner that hands off too much or too little", arguments: [false, true])
        func plantedFirstPlacement(hasEntry: Bool) {
            PlantedDefect.$active.withValue(hasEntry ? .keptEarlyEntries : .eagerJoiner) {
                withKnownIssue { firstPlacement(count: 3, hasEntry: hasEntry) }
            }
        }
    #endif

    @Test("A returned member's outdated value is vetoed from the moment when data planes can ask that member")
    func vetoPrecedesPublication() {
        var handoff = Handoff(replica: replica, configuration: NodeConfiguration(identity: identity(0)))
        var effects = NodeEffects()
        handoff.publish(makeOwnership(local: 0, count: 1), hasLeft: false, at: start, into: &effects)
        let (key, version) = (bytes("key"), replica.nextVersion(at: start.wall))
        _ = replica.merge(
            key: key.span, metadata: EntryMetadata(version: version), stored: key.span, at: start.wall)
        _ = replica.store.prepareDigests(at: start.wall)
        replica.store.evict(key.span, upTo: version)
        let outbox = Outbox(
            peer: identity(1).node, address: identity(1).address, number: 1, lostAt: version.timestamp)
        let both = makeOwnership(local: 0, count: 2)
        let returned = Ownership(
            table: both.table, localIndex: 0, addresses: both.addresses, outboxes: [nil, outbox])
        // An observer runs within the publication, where it stands for another thread.
        let vetoes = Locked<[UInt64]>([])
        let subscription = replica.changeWatch.subscribe { [replica] _ in
            let veto = Vetoes(replica: replica).veto(
                ofKey: key, in: KeySlot(of: key.span), asksOwnersOnly: true)
            vetoes.withLock { $0.append(veto) }
        }

        handoff.publish(returned, hasLeft: false, at: moment(after: 20), into: &effects)

        replica.changeWatch.cancel(subscription)
        #expect(vetoes.withLock { $0.map { $0 >= version.timestamp.packed } } == [true])
    }

    @Test("Slots are settled only when nobody has handed anything over for ten seconds")
    func quiet() {
        var handoff = joined()
        replica.slots.expectHandoff(at: moment(after: 4).instant)
        handoff.settle(despite: [], keepsStrays: false, at: moment(after: 5))

        let early = handoff.ownersToHear(in: founder(), at: moment(after: 10).instant)
        #expect(early == nil)
        #expect(handoff.nextDeadline == moment(after: 14).instant)

        let owners = handoff.ownersToHear(in: founder(), at: moment(after: 14).instant)
        handoff.settle(despite: [], keepsStrays: false, at: moment(after: 14))

        handoff.checkInvariants()
        #expect(owners == [identity(1).node, identity(2).node])
        #expect(replica.slots.syncedCount == replica.slots.ownedCount)
        #expect(!handoff.isSettling)
    }

    @Test("The slots of a silent owner go on syncing, also after the node has stopped waiting")
    func silent() {
        var handoff = joined()

        let waits = [10, 68, 69].map { seconds in
            handoff.settle(despite: [identity(1).node], keepsStrays: true, at: moment(after: seconds))
            return handoff.isSettling
        }

        #expect(waits == [true, true, false])
        #expect(replica.slots.syncedCount == replica.ownership.slots(sharedWith: 2).count)
        #expect(handoff.nextDeadline == moment(after: 129).instant)
    }

    @Test(
        "An owner that was unreachable has ten seconds to hand over once it is heard",
        arguments: [9, 40, 200])
    func heardLate(second: Int) {
        var handoff = joined()
        var syncedAt: Int?

        for now in 1...300 where syncedAt == nil {
            guard handoff.ownersToHear(in: founder(), at: moment(after: now).instant) != nil else { continue }
            let silent = now < second ? [identity(1).node] : []
            handoff.settle(despite: silent, keepsStrays: true, at: moment(after: now))
            if replica.slots.syncedCount == replica.slots.ownedCount { syncedAt = now }
        }

        // After a minute the node looks only once a minute.
        #expect(syncedAt == (second < 69 ? second + 10 : 259))
    }

    @Test("A member that has not reported its delivery is asked every ten seconds")
    func reportsLate() {
        let ownership = makeOwnership(local: 0, count: 2)
        var handoff = Handoff(replica: replica, configuration: NodeConfiguration(identity: identity(0)))
        var effects = NodeEffects()
        handoff.publish(ownership, hasLeft: false, at: start, into: &effects)
        handoff.unsettleEverything(at: start)
        var syncedAt: Int?

        for now in 1...300 where syncedAt == nil {
            guard let called = handoff.ownersToHear(in: founder(), at: moment(after: now).instant) else {
                continue
            }
            handoff.settle(despite: [], keepsStrays: true, at: moment(after: now))
            if replica.slots.syncedCount == replica.slots.ownedCount { syncedAt = now }
            guard !handoff.membersToAsk(called: called, at: moment(after: now).instant).isEmpty, now > 100
            else { continue }
            handoff.noteDelivery(
                by: identity(1).node, placedAs: ownership.table.fingerprint, knowingEverybody: true)
        }

        #expect((101...120).contains(syncedAt ?? 0))
    }

    @Test(
        "A handoff that has ended just before the node made the same placement counts",
        arguments: [(0, 1, true), (1, 1, false), (0, 3, false)] as [(UInt64, Int, Bool)])
    func earlyHandoff(placementOffset: UInt64, delay: Int, isSynced: Bool) {
        var handoff = joined()
        var effects = NodeEffects()
        let next = makeOwnership(local: 0, count: 2, replacing: replica.ownership)
        let gained = next.localSlots.subtracting(replica.ownership.localSlots)

        replica.slots.receivedWhole(
            gained, placedAs: next.table.fingerprint &+ placementOffset, at: start.instant)
        handoff.publish(next, hasLeft: false, at: moment(after: delay), into: &effects)

        #expect(replica.slots.synced(among: gained) == (isSynced ? gained : SlotSet()))
    }

    @Test("A slot goes on syncing while its former owner is silent, although that owns it no longer")
    func silentPredecessor() {
        let ownership = makeOwnership(local: 0, count: 3, replicaCount: 1)
        var handoff = Handoff(replica: replica, configuration: NodeConfiguration(identity: identity(0)))
        var effects = NodeEffects()
        handoff.publish(ownership, hasLeft: false, at: start, into: &effects)

        handoff.noteDelivery(
            by: identity(2).node, placedAs: ownership.table.fingerprint, knowingEverybody: true)
        let asked = handoff.ownersToHear(in: founder(), at: moment(after: 10).instant)
        handoff.settle(despite: [identity(1).node], keepsStrays: true, at: moment(after: 10))

        #expect(asked == [identity(1).node, identity(2).node])
        #expect(replica.slots.syncedCount > 0)
        #expect(replica.slots.syncedCount < replica.slots.ownedCount)
    }
}

@Suite("The collection of tombstones")
struct TombstoneGCTests {
    @Test(
        "An agreement lets tombstones go early only while no member is missing",
        arguments: [(false, 0), (true, 1)])
    func missing(isMissing: Bool, tombstoneCount: Int) throws {
        let (replica, configuration) = (makeReplica(1), NodeConfiguration(identity: identity(1)))
        let (ownership, key) = (makeOwnership(local: 1, count: 2), bytes("key"))
        replica.publish(ownership)
        let write = try replica.accept(EntryUpdate(key: key, value: .delete), at: start.wall)
        var tombstones = TombstoneGC(replica: replica, configuration: configuration)
        tombstones.ownershipChanged(to: ownership, at: start.instant)
        if isMissing { replica.completeness.absentees = [identity(2).node] }
        var writer = WireWriter()
        writer.write(ownership.table.fingerprint)
        writer.write(write.version.timestamp.packed)
        let horizon = writer.takeBytes()
        var reader = WireReader(horizon.span)
        var links = LinkTable(local: identity(1), lane: .control, configuration: LinkConfiguration())
        var effects = NodeEffects()

        try tombstones.receiveHorizon(&reader, from: identity(0).node)
        tombstones.reachedDeadline(
            during: Handoff(replica: replica, configuration: configuration), outboxes: [], through: &links,
            at: moment(after: 5), into: &effects)
        _ = replica.store.sweep(budget: 1_000, at: moment(after: 5).wall)

        tombstones.checkInvariants()
        #expect(replica.store.statistics.tombstoneCount == tombstoneCount)
    }
}
