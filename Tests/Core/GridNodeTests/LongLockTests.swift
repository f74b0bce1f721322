import GridDeterminism
import GridReplication
import GridVersioning
import Testing

@testable import GridNode

@Suite("Data planes: transactions that need more time than usual")
struct LongLockTests {
    private let cluster = PlaneCluster()
    private let keys: [[UInt8]]

    init() {
        keys = [cluster.key(ownedBy: [0, 1]), cluster.key(ownedBy: [1, 2])]
        cluster.warmUp()
    }

    private func storing(lockingFor factor: Int = 1) -> CrossSlotTransaction {
        CrossSlotTransaction(
            requiring: [], steps: keys.map { .update(EntryUpdate(key: $0, value: .store(bytes("5")))) },
            holder: 7, concern: .one, joining: SlotJoining(at: cluster.replicas[2]),
            lockingFor: LockSpan(factor: factor))
    }

    private func requests(of progress: CrossSlotTransaction.Progress) -> [CacheRequest] {
        if case .ask(let requests) = progress { requests } else { [] }
    }

    private func answers(to progress: CrossSlotTransaction.Progress) -> [CacheAnswer] {
        requests(of: progress).compactMap { cluster.wait(for: $0, at: 2)?.answer }
    }

    /// The act of a round, and for an act that locks the factor of its span.
    private func summary(of progress: CrossSlotTransaction.Progress) -> String {
        guard let locking = requests(of: progress).first?.locking else { return "ended" }
        return locking.act.takesLocks ? "\(locking.act) \(locking.span.factor)" : "\(locking.act)"
    }

    @Test("A change waits for a long lock beyond its timeout, and comes after the commit", arguments: 0..<3)
    func waitingChange(entry: Int) {
        var transaction = storing(lockingFor: 8)
        let commit = transaction.receive(answers(to: transaction.begin()))

        let increment = cluster.begin(incrementing(keys[0]), at: entry)
        cluster.wire.advance(by: .seconds(4))
        #expect(cluster.answer(to: increment, at: entry) == nil)
        _ = transaction.receive(answers(to: commit))
        cluster.wire.advance(by: .milliseconds(50))

        #expect(cluster.answer(to: increment, at: entry) == applied && cluster.held(keys[0], at: 0) == "6")
    }

    @Test("The long locks of a coordinator that has stopped end too")
    func abandoned() {
        var transaction = storing(lockingFor: 3)
        _ = answers(to: transaction.begin())

        let increment = cluster.begin(incrementing(keys[0]), at: 1)
        cluster.wire.advance(by: .milliseconds(2_100))

        #expect(cluster.answer(to: increment, at: 1) == applied && cluster.held(keys[0], at: 0) == "1")
    }

    @Test("A commit that its primary keeps refusing for now is repeated beyond its timeout")
    func lateCommit() {
        var transaction = CrossSlotTransaction(
            requiring: [], steps: keys.map { .update(EntryUpdate(key: $0, value: .edit(.add(5)))) },
            holder: 7, concern: .one)
        let commits = requests(of: transaction.receive(answers(to: transaction.begin())))
        let now = cluster.wire.now
        cluster.replicas[0].primaryState.hold(for: .zero, until: now + .milliseconds(1_500), at: now)

        let begun = commits.map { cluster.begin($0, at: 2) }
        cluster.wire.advance(by: .seconds(2))

        #expect(
            begun.allSatisfy {
                if case .decided(.some) = cluster.answer(to: $0, at: 2) { true } else { false }
            })
        #expect(keys.map { cluster.read($0, at: 1) } == ["5", "5"])
    }

    @Test("An attempt to lock that its primary keeps refusing for now is repeated too", arguments: [0, 2])
    func lateAttempt(entry: Int) {
        var transaction = CrossSlotTransaction(
            requiring: [], steps: [.read(key: keys[0])], holder: 7, concern: .one, aim: .readOnLocking,
            joining: SlotJoining(at: cluster.replicas[entry]))
        let now = cluster.wire.now
        cluster.replicas[0].primaryState.hold(for: .zero, until: now + .milliseconds(1_500), at: now)

        let attempt = cluster.begin(requests(of: transaction.begin())[0], at: entry)
        cluster.wire.advance(by: .seconds(2))

        #expect(cluster.answer(to: attempt, at: entry) == .decided([.missing]))
    }

    @Test("So are the reads and checks that come before the locks", arguments: [0, 2], [false, true])
    func lateLook(entry: Int, isCheck: Bool) {
        var transaction = CrossSlotTransaction(
            requiring: isCheck ? [SlotTransaction.Requirement(key: keys[0], version: nil)] : [],
            steps: isCheck ? [] : [.read(key: keys[0])], holder: 0, concern: .one,
            aim: isCheck ? .check : .peek,
            joining: SlotJoining(at: cluster.replicas[entry]))
        let now = cluster.wire.now
        cluster.replicas[0].primaryState.hold(for: .zero, until: now + .milliseconds(1_500), at: now)

        let look = cluster.begin(requests(of: transaction.begin())[0], at: entry)
        cluster.wire.advance(by: .seconds(2))

        let answers = [cluster.answer(to: look, at: entry) ?? .missing]
        #expect(transaction.receive(answers) == .ended(.decided(isCheck ? [] : [.missing])))
    }

    @Test("A transaction locks for longer the more keys it has", arguments: [(4_000, 1), (20_000, 5)])
    func size(keyCount: Int, factor: Int) {
        var transaction = CrossSlotTransaction(
            requiring: [], steps: (0..<keyCount).map { .read(key: bytes("\($0)")) }, holder: 7, concern: .one,
            joining: SlotJoining(at: cluster.replicas[2]))

        #expect(summary(of: transaction.begin()) == "attempt \(factor)")
    }

    @Test("A transaction whose commit is always held back locks for ever longer, and is then refused whole")
    func neverInTime() {
        var transaction = storing(lockingFor: 8)
        var (progress, rounds) = (transaction.begin(), [String]())

        for _ in 0..<20 where summary(of: progress) != "ended" {
            let isCommit = summary(of: progress) == "commit"
            if !isCommit { rounds.append(summary(of: progress)) }
            progress = transaction.receive(isCommit ? [.deferred, .deferred] : answers(to: progress))
        }

        #expect(rounds == [8, 16, 32, 64, 64, 64, 64].map { "attempt \($0)" } + ["release"])
        #expect(transaction.hasOutlastedLocks && cluster.replicas.allSatisfy { $0.locks.isEmpty })
        #expect(keys.map { cluster.read($0, at: 1) } == ["missing", "missing"])
    }

    @Test("A wait for admission does not lengthen the locks")
    func admission() {
        var transaction = storing()
        _ = transaction.begin()

        #expect(summary(of: transaction.receive([.deferred, .deferred])) == "attempt 1")
    }

    @Test(
        "After a wait has timed out, usual locks are taken for longer, and long ones are released",
        arguments: [(1, "attempt 2"), (2, "release")])
    func longQueue(factor: Int, next: String) {
        var transaction = storing(lockingFor: factor)
        _ = transaction.begin()
        _ = transaction.receive([.decided([]), SlotTransaction.busyAnswer])

        let progress = transaction.receive([.failed(.timedOut(answered: 0, required: 1, silent: []))])

        #expect(summary(of: progress) == next)
    }
}
