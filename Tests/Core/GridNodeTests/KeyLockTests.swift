import GridDeterminism
import GridIdentity
import GridReplication
import GridStore
import GridVersioning
import Testing

@testable import GridNode

@Suite("Locks on keys")
struct KeyLockTests {
    private let locks = KeyLocks(origin: OriginTag(rawValue: 2))
    private let a = bytes("a")
    private let b = bytes("b")

    private func time(_ milliseconds: UInt64) -> Instant { Instant(nanoseconds: milliseconds * 1_000_000) }

    /// Tries to lock keys for 100 milliseconds.
    private func take(_ keys: [[UInt8]], for holder: UInt64, since start: UInt64? = nil, at now: UInt64)
        -> Bool
    {
        locks.take(keys, for: holder, waitingSince: time(start ?? now), until: time(now + 100), at: time(now))
    }

    @Test("All keys are locked or none, and only the holder releases them")
    func allOrNone() {
        #expect(take([a], for: 1, at: 1) && take([a], for: 1, at: 2))
        #expect(!take([b, a], for: 2, at: 3) && !locks.isLocked(b, at: time(3)))

        locks.release([a], of: 2, at: time(4))
        #expect(locks.holdsAll(of: [a], for: 1, at: time(4)))
        locks.release([a], of: 1, at: time(5))
        #expect(locks.isEmpty)
    }

    @Test("A lock times out, tells whether anybody has passed it, and is then forgotten")
    func timeout() {
        #expect(take([a, b], for: 1, at: 1) && !take([a], for: 2, at: 100))

        #expect(!locks.holdsAll(of: [a, b], for: 1, at: time(101)) && take([a], for: 2, at: 101))
        locks.expire(at: time(201))
        #expect(locks.areUndisturbed([b], for: 1) && !locks.areUndisturbed([a], for: 1))
        #expect(!locks.isLocked(b, at: time(201)) && !locks.areUndisturbed([b], for: 1))
        locks.expire(at: time(5_201))
        #expect(locks.isEmpty)
    }

    @Test("The waiters of a crashed coordinator do not hold a key one after the other")
    func orphanedWaiters() throws {
        let replica = makeReplica(0)
        replica.publish(makeOwnership(local: 0, count: 1))
        let executor = ForwardedRequestExecutor(replica: replica, writeTimeout: .milliseconds(900))
        let findings = ReplicaQuery.Findings(ownership: replica.ownership)

        for (holder, now) in [(1, 1), (2, 601)] as [(UInt64, UInt64)] {
            let locking = SlotTransaction.Locking(.wait, holder: holder, keys: [])
            let forwarded = ForwardedRequest(
                .transaction(SlotTransaction(requiring: [], steps: [.read(key: a)], locking: locking)), .one,
                for: .user(OperationID(rawValue: holder)), tracedBy: nil, timeout: .milliseconds(900),
                at: time(holder))
            _ = try executor.execute(
                forwarded, after: findings, at: Moment(instant: time(now), wall: WallTime(milliseconds: 1)))
            #expect(replica.locks.holdsAll(of: [a], for: holder, at: time(now)))
        }

        #expect(!replica.locks.isLocked(a, at: time(602)))
    }

    @discardableResult
    private func enqueue(_ keys: [[UInt8]], since start: UInt64, at now: UInt64) -> Instant? {
        locks.enqueue(LockWaiter(plane: 0, ticket: start), for: keys, since: time(start), at: time(now))
    }

    private var woken: [UInt64] {
        var waiters: [LockWaiter] = []
        locks.takeWoken(into: &waiters)
        return waiters.map(\.ticket)
    }

    @Test("The oldest waiter is woken and goes first, and the next one when it is done")
    func queue() {
        #expect(take([a], for: 1, at: 1))
        for start in [5, 2, 7, 2] as [UInt64] { #expect(enqueue([a], since: start, at: 20) == time(101)) }
        locks.release([a], of: 1, at: time(21))

        #expect(woken == [2])
        #expect(!take([a], for: 3, at: 22) && !take([a], for: 4, since: 5, at: 22))
        #expect(take([a], for: 2, since: 2, at: 23))
        locks.dequeue(LockWaiter(plane: 0, ticket: 2), from: [a], at: time(23))
        #expect(woken == [])
        locks.release([a], of: 2, at: time(24))
        #expect(woken == [5])
        locks.dequeue(LockWaiter(plane: 0, ticket: 5), from: [a], at: time(25))
        #expect(woken == [7])
        locks.dequeue(LockWaiter(plane: 0, ticket: 7), from: [a], at: time(26))
        #expect(woken == [] && locks.isEmpty)
    }

    @Test("A waiter for several slots does not hold up the holder that it waits for")
    func queuesInSlotOrder() {
        #expect(KeySlot(of: b.span) < KeySlot(of: a.span))
        #expect(take([b], for: 1, at: 1))
        enqueue([a, b], since: 2, at: 20)

        #expect(take([a], for: 1, at: 21))
    }

    @Test("A waiter gives up its place in a higher slot when a lower one stops it", arguments: [false, true])
    func leavesHigherSlot(wasLocked: Bool) {
        if wasLocked { #expect(take([a], for: 1, at: 1)) }
        enqueue([a, b], since: 5, at: 5)
        locks.release([a], of: 1, at: time(6))
        #expect(take([b], for: 2, since: 4, at: 7))

        enqueue([a, b], since: 5, at: 8)

        #expect(take([a], for: 2, at: 9))
    }

    @Test("A waiter that queues just after the release is told that nobody will wake it")
    func lateWaiter() {
        #expect(take([a], for: 1, at: 1))
        locks.release([a], of: 1, at: time(3))

        #expect(enqueue([a], since: 2, at: 3) == nil)
        #expect(enqueue([a], since: 3, at: 3) == .distantFuture)
    }
}

@Suite("Data planes: transactions over several primaries")
struct CrossSlotTests {
    private let cluster = PlaneCluster()
    private let keys: [[UInt8]]

    init() {
        keys = [cluster.key(ownedBy: [0, 1]), cluster.key(ownedBy: [1, 2])]
        cluster.warmUp()
    }

    /// Stores `value` under both keys, if they are absent.
    private func storing(_ value: String, at entry: Int) -> CrossSlotTransaction {
        CrossSlotTransaction(
            requiring: keys.map { .init(key: $0, version: nil) },
            steps: keys.map { .update(EntryUpdate(key: $0, value: .store(bytes(value)))) },
            holder: cluster.replicas[entry].locks.makeHolder(), concern: .one)
    }

    private func answers(to progress: CrossSlotTransaction.Progress, at entry: Int) -> [CacheAnswer] {
        guard case .ask(let requests) = progress else { return [] }
        return requests.compactMap { cluster.wait(for: $0, at: entry)?.answer }
    }

    private func finish(
        _ transaction: inout CrossSlotTransaction, from first: CrossSlotTransaction.Progress, at entry: Int
    ) -> CrossSlotTransaction.Outcome? {
        var progress = first
        for _ in 0..<10 {
            if case .ended(let outcome) = progress { return outcome }
            progress = transaction.receive(answers(to: progress, at: entry))
        }
        return nil
    }

    @Test(
        "Both keys change, through any node, and no lock is left; a second try is declined", arguments: 0..<3)
    func commit(entry: Int) {
        var (first, second) = (storing("1", at: entry), storing("2", at: entry))

        let outcomes = [
            finish(&first, from: first.begin(), at: entry), finish(&second, from: second.begin(), at: entry),
        ]

        #expect(outcomes[0] != nil && outcomes[0] != .decided(nil) && outcomes[1] == .decided(nil))
        #expect(keys.map { cluster.read($0, at: entry) } == ["1", "1"])
        #expect(cluster.replicas.allSatisfy { $0.locks.isEmpty })
    }

    @Test("A commit carries no value over a flush that came while its keys were locked", arguments: [1, 2])
    func flushed(changedCount: Int) {
        let versions = keys.enumerated().map { number, key in
            _ = cluster.write("1", key, at: number)
            return cluster.replicas[number].store.metadata(forKey: key.span, in: KeySlot(of: key.span))?
                .version
        }
        var transaction = CrossSlotTransaction(
            requiring: zip(keys, versions).map { .init(key: $0, version: $1) },
            steps: keys.prefix(changedCount).map { .update(EntryUpdate(key: $0, value: .store(bytes("2")))) },
            holder: cluster.replicas[2].locks.makeHolder(), concern: .one)
        let commit = transaction.receive(answers(to: transaction.begin(), at: 2))
        cluster.wait(for: .flush(nil), at: 2)

        let outcome = finish(&transaction, from: commit, at: 2)

        // The only primary that changes anything can still decline.
        #expect(outcome == .decided(changedCount == 1 ? nil : [skipped, skipped]))
        #expect(keys.map { cluster.read($0, at: 1) } == ["missing", "missing"])
        #expect(cluster.replicas.allSatisfy { $0.locks.isEmpty })
    }

    @Test("A change of a locked key waits for the commit, and comes after it", arguments: 0..<3)
    func isolation(entry: Int) {
        var transaction = storing("1", at: 2)
        let commit = transaction.receive(answers(to: transaction.begin(), at: 2))

        let increment = cluster.begin(incrementing(keys[0]), at: entry)
        cluster.wire.advance(by: .milliseconds(50))
        #expect(cluster.answer(to: increment, at: entry) == nil && cluster.held(keys[0], at: 0) == nil)
        _ = finish(&transaction, from: commit, at: 2)
        cluster.wire.advance(by: .milliseconds(50))

        #expect(cluster.answer(to: increment, at: entry) == applied && cluster.held(keys[0], at: 0) == "2")
    }

    @Test("Changes of a locked key follow the commit at once, in the order in which they came")
    func queuedChanges() {
        var transaction = storing("1", at: 2)
        let commit = transaction.receive(answers(to: transaction.begin(), at: 2))
        for (digit, entry) in zip(2...7, [1, 0, 2, 2, 0, 1]) {
            let append = EntryUpdate(key: keys[0], value: .edit(.append(bytes("\(digit)"))), expiry: .keep)
            _ = cluster.begin(.update(append, concern: .one), at: entry)
            cluster.wire.advance(by: .microseconds(2_300))
        }

        _ = finish(&transaction, from: commit, at: 2)

        #expect(cluster.held(keys[0], at: 0) == "1234567")
        #expect(cluster.replicas.allSatisfy { $0.locks.isEmpty })
    }

    @Test("A change of a locked key goes before the transactions that wait for the lock")
    func changeGoesFirst() {
        var transaction = storing("1", at: 2)
        let commit = transaction.receive(answers(to: transaction.begin(), at: 2))
        let waiting = SlotTransaction(steps: [.read(key: keys[0])], locking: .init(.wait, holder: 7))
        _ = cluster.begin(.transaction(waiting, concern: .one), at: 1)
        cluster.wire.advance(by: .milliseconds(10))
        _ = cluster.begin(incrementing(keys[0]), at: 1)
        cluster.wire.advance(by: .milliseconds(10))

        _ = finish(&transaction, from: commit, at: 2)

        #expect(cluster.held(keys[0], at: 0) == "2")
        #expect(cluster.replicas[0].locks.areUndisturbed([keys[0]], for: 7))
    }

    @Test("A slot with more keys than one request takes is locked and changed in parts")
    func parts() {
        let keys = (0...SlotTransaction.maximumStepCount).map { bytes("{a}\($0)") }
        var transaction = CrossSlotTransaction(
            requiring: keys.map { .init(key: $0, version: nil) },
            steps: keys.map { .update(EntryUpdate(key: $0, value: .delete)) }, holder: 1, concern: .one)

        guard case .ask(let requests) = transaction.begin() else {
            Issue.record("nothing is asked")
            return
        }

        let parts = requests.compactMap { if case .transaction(let part, _) = $0 { part } else { nil } }
        #expect(parts.map(\.steps.count) == Array(repeating: 1_024, count: 16) + [1])
        #expect(parts.allSatisfy { $0.requirements.map(\.key) == $0.steps.map(\.key) })
    }

    @Test(
        "A coordinator that stops holds up no change until its timeout, and is told of the tear when it goes on",
        arguments: 0..<3)
    func abandoned(entry: Int) {
        var transaction = storing("1", at: 2)
        let commit = transaction.receive(answers(to: transaction.begin(), at: 2))

        let change = cluster.wait(for: setting(keys[0], to: "other"), at: entry)

        #expect(change?.answer == applied && (600..<1_000).contains(change?.milliseconds ?? 0))
        #expect(finish(&transaction, from: commit, at: 2) == .torn(nil))
        #expect(cluster.held(keys[0], at: 0) == "other")
    }

    private func reading(_ keys: [[UInt8]], _ aim: CrossSlotTransaction.Aim) -> CrossSlotTransaction {
        CrossSlotTransaction(
            requiring: [], steps: keys.map { .read(key: $0) }, holder: cluster.replicas[1].locks.makeHolder(),
            concern: .one, aim: aim)
    }

    private func values(_ outcome: CrossSlotTransaction.Outcome?) -> [String?] {
        guard case .decided(let answers?) = outcome else { return [] }
        return answers.map(cluster.text)
    }

    @Test(
        "A reader whose locks end between its reads begins again",
        arguments: [CrossSlotTransaction.Aim.read, .commit])
    func lateRead(aim: CrossSlotTransaction.Aim) {
        var (reader, writer) = (reading(keys, aim), storing("1", at: 2))
        guard case .ask(let reads) = reader.receive(answers(to: reader.begin(), at: 1)) else {
            Issue.record("the reader has not locked its keys")
            return
        }
        let early = answers(to: .ask([reads[0]]), at: 1)
        cluster.wire.advance(by: .seconds(1))
        _ = finish(&writer, from: writer.begin(), at: 2)

        let next = reader.receive(early + answers(to: .ask([reads[1]]), at: 1))

        #expect(values(finish(&reader, from: next, at: 1)) == ["1", "1"])
    }

    /// Has node 0 lock a key, whose primary node 2 then becomes; node 0 stays an owner.
    private func lockAndJoin(_ transaction: inout CrossSlotTransaction) -> CrossSlotTransaction.Progress {
        for number in 0..<2 { cluster.place(number, on: 2) }
        let next = transaction.receive(answers(to: transaction.begin(), at: 1))
        #expect(!cluster.replicas[0].locks.isEmpty)
        cluster.replicas[2].primaryState.doubt(nil, at: .zero)
        for number in 0..<3 { cluster.place(number, on: 3) }
        for replica in cluster.replicas { replica.slots.disposed(of: .all) }
        cluster.wire.advance(by: .milliseconds(10))
        return next
    }

    @Test("A transaction that ends at a new primary releases its lock at the former one, without waiting")
    func releaseAfterJoin() {
        let key = cluster.key(ownedBy: [2, 0])
        var reader = reading([key], .commit)
        let (next, start) = (lockAndJoin(&reader), cluster.wire.moment(of: 0).instant)

        #expect(values(finish(&reader, from: next, at: 1)) == ["missing"])
        #expect(cluster.wait(for: incrementing(key), at: 1)?.answer == applied)

        #expect(cluster.wire.moment(of: 0).instant < start + .milliseconds(100))
        #expect(cluster.replicas.allSatisfy { $0.locks.isEmpty })
    }

    @Test("A lock at a former primary holds although other keys change at the new one")
    func lockAfterJoin() {
        let key = cluster.key(ownedBy: [2, 0])
        var reader = reading([key], .commit)
        _ = lockAndJoin(&reader)
        for other in [cluster.key(ownedBy: [2, 1]), bytes("{") + key + bytes("}")] {
            for _ in 0..<3 {
                #expect(cluster.wait(for: incrementing(other), at: 2)?.answer == applied)
                cluster.wire.advance(by: .milliseconds(10))
            }
        }

        let increment = cluster.begin(incrementing(key), at: 2)
        cluster.wire.advance(by: .milliseconds(100))

        #expect(cluster.answer(to: increment, at: 2) == nil)
    }

    @Test("A change waits for a long lock at a former primary until it ends", arguments: 0..<3)
    func longLockAfterJoin(entry: Int) {
        let key = cluster.key(ownedBy: [2, 0])
        var writer = CrossSlotTransaction(
            requiring: [], steps: [.update(EntryUpdate(key: key, value: .store(bytes("5"))))], holder: 7,
            concern: .one, joining: SlotJoining(at: cluster.replicas[1]), lockingFor: LockSpan(factor: 8))
        let commit = lockAndJoin(&writer)

        let increment = cluster.begin(incrementing(key), at: entry)
        cluster.wire.advance(by: .seconds(3))
        #expect(cluster.answer(to: increment, at: entry) == nil)
        _ = finish(&writer, from: commit, at: 1)
        cluster.wire.advance(by: .milliseconds(50))

        #expect(cluster.answer(to: increment, at: entry) == applied && cluster.held(key, at: 2) == "6")
    }

    @Test(
        "An attempt to lock is told at once of a lock at a former primary, so that it can release its others")
    func attemptAfterJoin() {
        let key = cluster.key(ownedBy: [2, 0])
        var (first, second) = (reading([key], .commit), reading([key], .commit))
        _ = lockAndJoin(&first)
        let start = cluster.wire.moment(of: 0).instant

        #expect(answers(to: second.begin(), at: 1) == [SlotTransaction.busyAnswer])
        #expect(cluster.wire.moment(of: 0).instant < start + .milliseconds(50))
    }

    @Test(
        "A transaction without locks outlasts usual locks that follow each other on its keys",
        arguments: 0..<3)
    func consecutiveLocks(entry: Int) {
        let pair = [
            "{\(String(decoding: keys[0], as: UTF8.self))}a",
            "{\(String(decoding: keys[0], as: UTF8.self))}b",
        ]
        .map(bytes)
        let locks = cluster.replicas[0].locks
        let now = cluster.wire.moment(of: 0).instant
        #expect(locks.take([pair[0]], for: 7, waitingSince: now, until: now + .milliseconds(600), at: now))
        #expect(locks.take([pair[1]], for: 8, waitingSince: now, until: now + .milliseconds(1_200), at: now))
        let steps = pair.map { SlotTransaction.Step.update(EntryUpdate(key: $0, value: .edit(.add(1)))) }

        let transfer = cluster.begin(.transaction(SlotTransaction(steps: steps), concern: .one), at: entry)
        cluster.wire.advance(by: .milliseconds(1_400))

        guard case .decided(.some) = cluster.answer(to: transfer, at: entry) else {
            Issue.record("the transaction was not executed")
            return
        }
        #expect(pair.map { cluster.held($0, at: 0) } == ["1", "1"])
    }
}

extension KeyLocks {
    fileprivate func isLocked(_ key: [UInt8], at now: Instant) -> Bool { blocks(key.span, at: now) }
}
