import GridDeterminism
import GridIdentity
import GridMembership
import GridReplication
import GridSimulator
import GridVersioning
import Testing

@testable import GridSimulatedCluster

@Suite("Checkers")
struct CheckerTests {
    @Test("An acknowledged write is covered by its own version and by later ones only")
    func survival() {
        let version = Self.version(milliseconds: 500)
        let write = SurvivalChecker.AcknowledgedWrite(
            operation: 1, key: 2, floor: .zero, version: version, holders: [0])

        #expect(write.isCovered(by: version))
        #expect(write.isCovered(by: Self.version(milliseconds: 501)))
        #expect(!write.isCovered(by: Self.version(milliseconds: 499)))
        #expect(!write.isCovered(by: nil))
    }

    @Test("Nobody but a member itself raises its incarnation, and nobody is seen who never ran")
    func incarnations() throws {
        let address = try #require(NodeAddress("10.0.0.2:7000"))
        let member = Member(
            id: NodeID(name: "b", epoch: 1), address: address, state: .suspect, incarnation: 3)

        #expect(IncarnationChecker().check(member, seenBy: "a", reached: 3) == nil)
        #expect(IncarnationChecker().check(member, seenBy: "a", reached: 2) != nil)
        #expect(IncarnationChecker().check(member, seenBy: "a", reached: nil) != nil)
    }

    @Test("A member that sends more than three messages for one that it received floods the others")
    func floods() {
        let former = FloodChecker.Traffic(receivedCount: 10, sentCount: 100)
        let answers = FloodChecker.Traffic(receivedCount: 12, sentCount: 106)
        let flood = FloodChecker.Traffic(receivedCount: 12, sentCount: 107)
        let lostConnection = FloodChecker.Traffic(receivedCount: 10, sentCount: 103)
        let unprovoked = FloodChecker.Traffic(receivedCount: 10, sentCount: 104)

        #expect(FloodChecker().check(from: former, to: answers, of: 1) == nil)
        #expect(
            FloodChecker().check(from: former, to: flood, of: 1) == "b sent 7 messages in response to 2")
        #expect(FloodChecker().check(from: former, to: lostConnection, of: 1) == nil)
        #expect(FloodChecker().check(from: former, to: unprovoked, of: 1) != nil)
    }

    @Test(
        "What all owners have replaced or deleted does not come back as long as anybody lives who knows of that"
    )
    func returns() {
        let (old, deletion) = (Self.version(milliseconds: 1), Self.version(milliseconds: 2))
        let stale = Holding(member: 0, version: old, isLive: true)
        let knowing = [1, 2].map { Holding(member: $0, version: deletion, isTombstone: true, isLive: false) }
        var checker = ReturnChecker(keyCount: 1)
        checker.note(0, heldByAll: [old, deletion])
        #expect(checker.check(stale, of: 0) == nil)
        checker.note(0, heldByAll: [deletion, deletion])
        #expect(checker.check(stale, of: 0) != nil)

        checker.lose(0, old, leaving: [])
        checker.lose(0, deletion, leaving: [stale, knowing[1]])
        #expect(checker.check(stale, of: 0) != nil)

        checker.lose(0, deletion, leaving: [stale])
        #expect(checker.check(stale, of: 0) == nil)
    }

    @Test("A deletion can have reached whoever has had contact with its origin since, also through others")
    func contacts() {
        var log = ContactLog()
        for (one, other, time) in [(0, 1, 30), (0, 2, 15), (3, 1, 40), (2, 4, 100)] {
            log.note(one, other, at: WallTime(milliseconds: UInt64(time)))
        }

        #expect(log.reach(of: [0], since: WallTime(milliseconds: 28)).sorted() == [0, 1, 3])
        #expect(log.reach(of: [0], since: WallTime(milliseconds: 15)).sorted() == [0, 1, 2, 3, 4])
        #expect(log.reach(of: [7], since: WallTime(milliseconds: 0)) == [7])
    }

    @Test("An owner that has nothing may have forgotten a deletion already, but may lack a value")
    func forgottenDeletion() {
        let (old, newer) = (Self.version(milliseconds: 1), Self.version(milliseconds: 2))
        let stale = Holding(member: 0, version: old, isLive: true)
        for versions in [[newer, nil], [nil, nil]] {
            var checker = ReturnChecker(keyCount: 2)
            checker.acknowledge(deletion: newer, of: 0)
            for key in 0...1 { checker.note(key, heldByAll: versions) }

            #expect(checker.check(stale, of: 0) != nil)
            #expect(checker.check(stale, of: 1) == nil)
        }
    }

    @Test(
        "Of what a side of the cluster gives up, only what was written while the sides were apart may be lost"
    )
    func givenUp() {
        let version = Self.version(milliseconds: 500)
        for isShared in [true, false] {
            var checker = SurvivalChecker(keyCount: 1)
            checker.acknowledge(
                SurvivalChecker.AcknowledgedWrite(
                    operation: 1, key: 0, floor: .zero, version: version, holders: [0, 1]))
            checker.handoff(
                0, to: [(life: 0, version: version), (life: 1, version: version)], isTogether: isShared)

            // The other one still has it, until it gives it up as well.
            checker.release(0, by: 0, to: [(life: 0, version: nil), (life: 1, version: version)]) {
                !$0.isShared
            }
            #expect(Self.violation(&checker, held: [nil, version]) == nil)
            checker.release(0, by: 1, to: [(life: 0, version: nil), (life: 1, version: nil)]) { !$0.isShared }
            #expect((Self.violation(&checker, held: [nil, nil]) != nil) == isShared)
        }
    }

    @Test("Who may have dropped a write for lack of room owes it no longer, and everybody else does")
    func evictions() {
        var checker = SurvivalChecker(keyCount: 1)
        checker.acknowledge(
            SurvivalChecker.AcknowledgedWrite(
                operation: 1, key: 0, floor: .zero, version: Self.version(milliseconds: 500), holders: [0, 1]
            ))

        let first = checker.checkHolders(of: 0, versionOf: { $0 == 0 ? .some(nil) : nil }) { _, holder, _ in
            holder == 0
        }
        #expect(first == nil)
        #expect(Self.violation(&checker, held: [nil]) == nil)
        #expect(Self.violation(&checker, held: [nil, nil]) != nil)
    }

    @Test("Nobody is declared dead who runs and can be reached, unless a fault concerns one of the two")
    func deaths() throws {
        let address = try #require(NodeAddress("10.0.0.2:7000"))
        let (a, b) = (NodeID(name: "a", epoch: 1), NodeID(name: "b", epoch: 1))
        let death = MemberChange.died(
            Member(id: b, address: address, state: .dead, incarnation: 3), .reported)

        #expect(
            DeathChecker().check(death, seenBy: a) { _ in false }
                == "a declares b#1 dead, although it is running and reachable")
        for id in [a, b] { #expect(DeathChecker().check(death, seenBy: a) { $0 == id } == nil) }
    }

    @Test("Something may wait in an outbox at rest for a moment, not for longer than five seconds")
    func drained() {
        let checker = QueueChecker(limits: .init(), maximumOperationCount: 10, memberCount: 2, planeCount: 1)
        var outbox = OutboxStatistics()
        #expect(checker.checkDrained(outbox, after: .seconds(60), from: 0, to: "b") == nil)

        outbox.waitingSlotCount = 1
        #expect(checker.checkDrained(outbox, after: .seconds(5), from: 0, to: "b") == nil)
        #expect(
            checker.checkDrained(outbox, after: .milliseconds(5_001), from: 0, to: "b")
                == "queued at a for b: 0 keys, 1 slots, 0 batches in flight")
    }

    @Test("What a process has forgotten is owed by the owners that hold it, and by itself if none does")
    func release() {
        let version = Self.version(milliseconds: 500)
        var checker = SurvivalChecker(keyCount: 1)
        checker.acknowledge(
            SurvivalChecker.AcknowledgedWrite(
                operation: 1, key: 0, floor: .zero, version: version, holders: [0]))

        checker.release(0, by: 0, to: [(life: 1, version: nil)]) { _ in false }
        #expect(Self.violation(&checker, held: [nil]) != nil)
        checker.release(0, by: 0, to: [(life: 1, version: version)]) { _ in false }

        #expect(Self.violation(&checker, held: [nil, version]) == nil)
        #expect(Self.violation(&checker, held: [nil, nil]) != nil)
    }

    @Test("What all owners hold is theirs, and a former owner that lives need not save it")
    func handoff() {
        let version = Self.version(milliseconds: 500)
        let empty = Holding(member: 3, version: nil, isLive: false)
        var checker = SurvivalChecker(keyCount: 3)
        checker.acknowledge(
            SurvivalChecker.AcknowledgedWrite(
                operation: 1, key: 2, floor: .zero, version: version, holders: [0]))

        func isMissed(by life: Int) -> Bool {
            checker.checkOwners([empty], of: 2, isAlive: { $0 == life }, mayBeGone: { _ in false }) != nil
        }
        checker.handoff(2, to: [(life: 4, version: version), (life: 5, version: nil)], isTogether: true)
        #expect(isMissed(by: 0))
        checker.handoff(2, to: [(life: 4, version: version), (life: 5, version: version)], isTogether: true)

        #expect(!isMissed(by: 0))
        #expect(isMissed(by: 5))
    }

    @Test("A deletion is as good as nothing, and neither is as good as a value")
    func deletions() {
        let version = Self.version(milliseconds: 500)
        let tombstone = Holding(member: 0, version: version, isTombstone: true, isLive: false)
        let empty = Holding(member: 1, version: nil, isLive: false)
        let value = Holding(member: 2, version: version, isLive: true)
        let horizon = WallTime(milliseconds: 1_000)

        #expect(ConvergenceChecker().check([tombstone, empty], of: 0, horizon: horizon) == nil)
        #expect(ConvergenceChecker().check([tombstone, value], of: 0, horizon: horizon) != nil)
        #expect(ConvergenceChecker().check([value, empty], of: 0, horizon: horizon) != nil)
    }

    @Test(
        "An owner need not hold what may have been removed, and nobody what is older than deletions are remembered"
    )
    func gracePeriod() {
        let version = Self.version(milliseconds: 500)
        let empty = Holding(member: 1, version: nil, isLive: false)
        var survival = SurvivalChecker(keyCount: 1)
        survival.acknowledge(
            SurvivalChecker.AcknowledgedWrite(
                operation: 1, key: 0, floor: .zero, version: version, holders: [0]))

        func isMissed(mayBeGone: Bool) -> Bool {
            survival.checkOwners([empty], of: 0, isAlive: { _ in true }, mayBeGone: { _ in mayBeGone }) != nil
        }
        survival.forget(0, after: .seconds(60), at: WallTime(milliseconds: 60_499))
        #expect(isMissed(mayBeGone: false))
        #expect(!isMissed(mayBeGone: true))
        survival.forget(0, after: .seconds(60), at: WallTime(milliseconds: 60_500))
        #expect(!isMissed(mayBeGone: false))
    }

    @Test("A carried write has to reach the owners while its carrier lives, or until somebody else holds it")
    func carriage() {
        let write = SurvivalChecker.AcknowledgedWrite(
            operation: 1, key: 2, floor: .zero, version: Self.version(milliseconds: 500), holders: [])
        let owner = Holding(member: 3, version: Self.version(milliseconds: 400), isLive: true)
        var checker = CarriageChecker()
        checker.carry(write, by: 7)

        func isMissed(_ key: Int, by life: Int) -> Bool {
            checker.check([owner], of: key, isAlive: { $0 == life }, mayBeGone: { _ in false }) != nil
        }
        #expect(isMissed(2, by: 7))
        #expect(!isMissed(2, by: 6))
        #expect(!isMissed(5, by: 7))
        #expect(checker.takeArrived { _ in [] }.isEmpty)
        #expect(checker.takeArrived { _ in [4] }.map(\.holders) == [[4]])
        #expect(!isMissed(2, by: 7))

        checker.carry(write, by: 7)
        checker.giveUp(by: 7, olderThan: .seconds(1), at: WallTime(milliseconds: 1_499))
        #expect(isMissed(2, by: 7))
        checker.giveUp(by: 7, olderThan: .seconds(1), at: WallTime(milliseconds: 1_500))
        #expect(!isMissed(2, by: 7))
    }

    private func change(
        _ value: EntryUpdate.ValueChange, _ expiry: EntryUpdate.ExpiryChange = .never,
        at milliseconds: UInt64,
        in history: History
    ) {
        let update = EntryUpdate(key: [1], value: value, expiry: expiry)
        var record = OperationRecord(
            number: history.operations.count, client: 0, member: 0, life: 1,
            kind: value == .delete ? .delete : .write, key: 0, request: .update(update, concern: .one),
            begunAt: .zero, versionFloor: .zero)
        record.answer = .updated(UpdateResult(version: Self.version(milliseconds: milliseconds)))
        history.begin(record)
    }

    @Test("A value may be gone when a change with a greater stamp removed it, however long before that began")
    func removals() {
        let history = History(keyCount: 1)
        change(.store([1]), at: 50_000, in: history)
        change(.delete, at: 80_000, in: history)
        change(.store([2]), at: 60_000, in: history)
        change(.store([3]), at: 100_000, in: history)

        let isGone = (0..<4).map { history.mayBeGone($0, at: WallTime(milliseconds: 200_000)) }
        #expect(isGone == [true, true, true, false])
    }

    @Test("A deletion with a lower version does not excuse the loss of a value, however close the two are")
    func olderRemoval() {
        let history = History(keyCount: 1)
        change(.delete, at: 59_999, in: history)
        change(.store([2]), at: 60_000, in: history)

        #expect(!history.mayBeGone(1, at: WallTime(milliseconds: 200_000)))
    }

    @Test("A write that expires excuses a miss only once its time has come")
    func pendingExpiry() {
        let history = History(keyCount: 1)
        change(.store([1]), .at(WallTime(milliseconds: 150_000)), at: 10_000, in: history)
        let version = Self.version(milliseconds: 10_000)

        #expect(!history.mayBeRemoved(0, from: version, at: WallTime(milliseconds: 149_999)))
        #expect(history.mayBeRemoved(0, from: version, at: WallTime(milliseconds: 150_000)))
    }

    @Test("An owner that calls itself settled excuses a miss only while the entry may be on its way")
    func prematureSettling() {
        let holdings = [
            Holding(member: 0, version: Self.version(milliseconds: 500), isLive: true),
            Holding(member: 1, version: nil, isLive: false, isSynced: true),
        ]

        #expect(!MissChecker().isSurelyPresent(holdings, mayLag: true) { _ in true })
        #expect(MissChecker().isSurelyPresent(holdings, mayLag: false) { _ in true })
    }

    @Test("A value may end with the time of an earlier one, when a later change keeps that time")
    func keptExpiry() {
        let history = History(keyCount: 1)
        change(.store([1]), .at(WallTime(milliseconds: 150_000)), at: 10_000, in: history)
        change(.store([2]), at: 50_000, in: history)
        #expect(!history.mayBeGone(1, at: WallTime(milliseconds: 200_000)))

        change(.store([3]), .keep, at: 60_000, in: history)
        #expect(history.mayBeGone(1, at: WallTime(milliseconds: 200_000)))
    }

    @Test("A read with a bound need not find what ended with the only process that held it")
    func lostBeforeBound() {
        let (older, newer) = (Self.version(milliseconds: 1_000), Self.version(milliseconds: 2_000))
        var checker = StalenessChecker(keyCount: 1)
        var required: Version? { checker.requiredVersion(of: 0, before: WallTime(milliseconds: 3_000)) }
        checker.acknowledge(older, of: 0)
        checker.acknowledge(newer, of: 0)
        #expect(required == newer)

        checker.loseMember(holding: 0, leaving: [Holding(member: 1, version: older, isLive: true)])
        #expect(required == older)

        checker.loseMember(holding: 0, leaving: [])
        #expect(required == nil)
    }

    @Test("An operation whose process was disturbed has to end in time, too, once that is over")
    func deadlines() {
        let checker = DeadlineChecker(readTimeout: .seconds(1), writeTimeout: .seconds(1))
        var operation = OperationRecord(
            number: 0, client: 0, member: 0, life: 1, kind: .read, key: 0,
            request: .read(key: [1], level: .one), begunAt: .zero, versionFloor: .zero)
        operation.isExcused = true
        let (resumption, end) = (Instant.zero + .seconds(9), Instant.zero + .seconds(11))

        #expect(checker.check(operation, at: end) == nil)
        #expect(checker.check(operation, since: resumption, at: end) != nil)
        #expect(checker.check(operation, since: resumption, at: resumption + .seconds(1)) == nil)
    }

    @Test("Owners that never compare their copies may lack what a member evicted before it had passed it on")
    func evictionWithoutComparisons() {
        for comparesCopies in [true, false] {
            var checker = RepairChecker(interval: .seconds(10), comparesCopies: comparesCopies)
            checker.observe(agreedPlacement: 1, at: .zero)
            let (early, late) = (Instant.zero + .seconds(31), Instant.zero + .seconds(32))

            #expect(!checker.expectsEquality(at: early, hasEvictions: false))
            #expect(checker.expectsEquality(at: late, hasEvictions: false))
            #expect(checker.expectsEquality(at: late, hasEvictions: true) == comparesCopies)
        }
    }

    @Test("New owners have all their rounds, even if the members were never seen to disagree")
    func newPlacement() {
        var checker = RepairChecker(interval: .seconds(10), comparesCopies: true)
        checker.observe(agreedPlacement: 1, at: .zero)
        checker.observe(agreedPlacement: 2, at: .zero + .seconds(40))
        checker.observe(agreedPlacement: 2, at: .zero + .seconds(41))

        #expect(!checker.isDue(at: .zero + .seconds(71)))
        #expect(checker.isDue(at: .zero + .seconds(72)))
    }

    @Test("A run is judged once repairs have been counted twice, and not while members still come and go")
    func rest() {
        var checker = RepairChecker(interval: .seconds(10), comparesCopies: true)
        let due = Instant.zero + .seconds(32)
        checker.observe(agreedPlacement: 1, at: .zero)
        #expect(checker.checkRest(at: due) == nil)
        #expect(checker.check(repairedEntryCount: 5) == nil && !checker.isJudged)
        #expect(checker.check(repairedEntryCount: 5) == nil && checker.isJudged)

        checker.observe(agreedPlacement: nil, at: due)
        checker.observe(agreedPlacement: 1, at: due + .seconds(1))
        #expect(!checker.isJudged)
        #expect(checker.checkRest(at: due + .seconds(2)) != nil)
    }

    /// What is wrong when the lives from 0 on hold these versions of key 0, and all others are over.
    private static func violation(_ checker: inout SurvivalChecker, held: [Version?]) -> String? {
        checker.checkHolders(of: 0, versionOf: { $0 < held.count ? .some(held[$0]) : nil }) { _, _, _ in
            false
        }
    }

    private static func version(milliseconds: UInt64) -> Version {
        Version(
            timestamp: HybridTimestamp(wall: WallTime(milliseconds: milliseconds), counter: 0),
            origin: OriginTag(rawValue: 1))
    }
}
