import GridIdentity
import GridLink
import GridReplication
import GridStore
import Testing

@testable import GridNode

/// Node 1 runs an older release, and so is sent neither a bounded increment nor a labelled value.
@Suite("Data planes: a refusal means that nothing has changed")
struct RefusalTests {
    private let cluster = PlaneCluster(legacy: [1])

    private func bounded(_ key: [UInt8]) -> CacheRequest {
        .update(EntryUpdate(key: key, condition: .ifAtMost(5), value: .edit(.add(1))), concern: .one)
    }

    @Test("A primary without the capability is not sent a bounded increment")
    func olderPrimary() {
        let key = cluster.key(ownedBy: [1, 0])

        let answer = cluster.wait(for: bounded(key), at: 2)?.answer

        #expect(answer == .failed(.needsUpgrade(members: [identity(1).node])))
        #expect(cluster.held(key, at: 1) == nil)
    }

    @Test(
        "A write that its silent primary applies times out, although the next owner refuses it",
        arguments: [false, true])
    func refusalAfterSilence(isRepeatable: Bool) {
        let key = cluster.key(ownedBy: [0, 1])
        let store = EntryUpdate(key: key, value: bytes("1"), behind: EntryLabel(tags: []), expiry: .never)
        cluster.warmUp()
        cluster.wire.stations[2].unheard = [0]

        let answer = cluster.wait(for: isRepeatable ? .update(store, concern: .one) : bounded(key), at: 2)?
            .answer

        #expect(cluster.held(key, at: 0) == "1")
        guard case .failed(.timedOut) = answer else {
            Issue.record("the write was answered with \(String(describing: answer))")
            return
        }
    }
}
