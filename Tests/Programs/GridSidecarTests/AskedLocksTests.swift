import GridReplication
import Testing

@testable import GridSidecar

@Suite("The key locks of a connection that closes")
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
        var (locks, transaction) = (AskedLocks(), makeTransaction(aim: aim))

        locks.note(requests(of: transaction.begin()))
        locks.note(requests(of: transaction.receive([.decided([]), SlotTransaction.busyAnswer])))

        #expect(locks.releases == requests(of: transaction.abandon()) && locks.releases.count == 2)
    }

    @Test("No release follows a commit")
    func committed() {
        var (locks, transaction) = (AskedLocks(), makeTransaction(aim: .commit))

        locks.note(requests(of: transaction.begin()))
        locks.note(requests(of: transaction.receive([.decided([]), .decided([])])))

        #expect(locks.releases.isEmpty)
    }
}
