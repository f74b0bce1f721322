import GridDeterminism
import GridIdentity
import GridReplication
import GridStore
import GridVersioning
import Testing

@testable import GridNode

@Suite("Data planes: absent keys that are watched")
struct WatchedAbsenceTests {
    private func watch(_ key: [UInt8], in cluster: PlaneCluster, at number: Int)
        -> SlotTransaction.Requirement
    {
        guard
            case .found(let entry) = cluster.wait(for: .orderedRead(key: key, watches: true), at: number)?
                .answer
        else { return .init(key: key, version: nil) }
        #expect(entry.isRemoved)
        return .init(key: key, version: nil, absentSince: entry.version.timestamp)
    }

    private func holds(_ watched: SlotTransaction.Requirement, in cluster: PlaneCluster, at number: Int)
        -> Bool
    {
        let transaction = SlotTransaction(requiring: [watched], steps: [.read(key: watched.key)])
        return cluster.wait(for: .transaction(transaction, concern: .one), at: number)?.answer
            == .decided([.missing])
    }

    @Test("A write and a delete end the absence, although nothing is left of them", arguments: 0..<3)
    func writtenAndDeleted(entry: Int) {
        let cluster = PlaneCluster()
        let key = cluster.key(ownedBy: [0, 1])
        let watched = watch(key, in: cluster, at: entry)
        #expect(holds(watched, in: cluster, at: entry))

        cluster.wait(for: setting(key, to: "1"), at: 1)
        cluster.wait(for: deleting(key), at: 2)
        for replica in cluster.replicas { replica.store.removeAll() }

        let later = watch(key, in: cluster, at: entry)
        #expect(!holds(watched, in: cluster, at: entry))
        #expect(holds(later, in: cluster, at: entry))
    }

    @Test("A key that expires while the primary's answer travels is watched by its version")
    func expiresOnTheWay() {
        let cluster = PlaneCluster()
        let key = cluster.key(ownedBy: [0, 1])
        let update = EntryUpdate(
            key: key, value: .store(bytes("1")),
            expiry: .at(cluster.wire.moment(of: 0).wall + .milliseconds(50)))
        cluster.wait(for: .update(update, concern: .one), at: 2)

        cluster.wire.stations[2].isDeaf = true
        let operation = cluster.begin(.orderedRead(key: key, watches: true), at: 2)
        cluster.wire.advance(by: .milliseconds(60))
        cluster.wire.undeafen(2)
        cluster.wire.advance(by: .milliseconds(5))

        guard case .found(let entry) = cluster.answer(to: operation, at: 2) else {
            Issue.record("the key counts as absent")
            return
        }
        #expect(!entry.isRemoved)
        #expect(!holds(.init(key: key, version: entry.version), in: cluster, at: 2))
    }

    @Test("Another watcher, a delete that finds nothing and a write to the same slot change nothing")
    func untouched() {
        let cluster = PlaneCluster()
        let key = cluster.key(ownedBy: [0, 1])
        let watched = watch(key, in: cluster, at: 2)

        _ = watch(key, in: cluster, at: 1)
        cluster.wait(for: deleting(key), at: 1)
        cluster.wait(for: setting(bytes("{") + key + bytes("}"), to: "1"), at: 1)

        #expect(holds(watched, in: cluster, at: 2))
    }

    @Test("A primary that has forgotten the watch takes the key for changed")
    func forgotten() {
        let cluster = PlaneCluster()
        let key = cluster.key(ownedBy: [0, 1])
        let watched = watch(key, in: cluster, at: 2)
        cluster.replicas[0].watchedAbsences.keep { _ in false }

        cluster.wait(for: setting(key, to: "1"), at: 1)
        cluster.wait(for: deleting(key), at: 1)
        for replica in cluster.replicas { replica.store.removeAll() }

        #expect(!holds(watched, in: cluster, at: 2))
    }

    @Test("The table forgets the oldest keys beyond its capacity, and all after their lifetime")
    func bounds() {
        let (absences, slot) = (WatchedAbsences(), KeySlot(index: 7))
        let start = WallTime(milliseconds: 1_000)
        let (first, second) = (
            HybridTimestamp(wall: start, counter: 0), HybridTimestamp(wall: start, counter: 1)
        )
        for number in 0...WatchedAbsences.maximumKeyCount {
            _ = absences.watch(bytes("\(number)"), in: slot, now: first)
        }

        #expect(absences.watch(bytes("1"), in: slot, now: second) == first)
        #expect(absences.watch(bytes("0"), in: slot, now: second) == second)
        absences.expire(at: start + WatchedAbsences.lifetime)
        #expect(absences.watch(bytes("1"), in: slot, now: second) == second)
    }
}
