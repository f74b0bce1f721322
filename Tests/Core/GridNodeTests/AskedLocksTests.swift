import GridDeterminism
import GridReplication
import Testing

@testable import GridNode

@Suite("The key locks that a command has asked for")
struct AskedLocksTests {
    private let a = Array("a".utf8)
    private let b = Array("b".utf8)

    private func requests(of progress: CrossSlotTransaction.Progress) -> [CacheRequest] {
        if case .ask(let requests) = progress { requests } else { [] }
    }

    private func makeTransaction(aim: CrossSlotTransaction.Aim) -> CrossSlotTransaction {
        CrossSlotTransaction(
            requiring: [.init(key: a, version: nil)], steps: [.read(key: b)], holder: 7, concern: .one,
            aim: aim)
    }

    @Test(
        "All keys are released, also while the transaction waits for one",
        arguments: [CrossSlotTransaction.Aim.commit, .read])
    func releasesAll(aim: CrossSlotTransaction.Aim) {
        var (locks, transaction) = (AskedLocks(writeTimeout: .milliseconds(900)), makeTransaction(aim: aim))

        locks.note(requests(of: transaction.begin()), at: .zero)
        locks.note(requests(of: transaction.receive([.decided([]), SlotTransaction.busyAnswer])), at: .zero)

        #expect(locks.releases == requests(of: transaction.abandon()) && locks.releases.count == 2)
    }

    @Test("No release follows a commit")
    func committed() {
        var (locks, transaction) = (
            AskedLocks(writeTimeout: .milliseconds(900)), makeTransaction(aim: .commit)
        )

        locks.note(requests(of: transaction.begin()), at: .zero)
        locks.note(requests(of: transaction.receive([.decided([]), .decided([])])), at: .zero)

        #expect(locks.releases.isEmpty)
    }

    @Test(
        "A commit at several primaries is held back once half the time of its locks has passed",
        arguments: [(299, ["a", "b"], false), (300, ["a", "b"], true), (5_000, ["a"], false)]
            as [(Int, [String], Bool)])
    func oldLocks(milliseconds: Int, keys: [String], isHeldBack: Bool) {
        var locks = AskedLocks(writeTimeout: .milliseconds(900))
        var transaction = CrossSlotTransaction(
            requiring: [], steps: keys.map { .update(EntryUpdate(key: Array($0.utf8), value: .delete)) },
            holder: 7,
            concern: .one)
        locks.note(requests(of: transaction.begin()), at: .zero)

        let commit = requests(of: transaction.receive(keys.map { _ in .decided([]) }))

        #expect(locks.areTooOld(for: commit, at: Instant.zero + .milliseconds(milliseconds)) == isHeldBack)
    }
}
