import GridDeterminism
import GridIdentity
import GridReplication
import GridStore
import GridVersioning
import Testing

@testable import GridNode

@Suite("Data planes: parts of a transaction with several slots")
struct JointTransactionTests {
    private let keys = (0..<40).map { bytes("key:\($0)") }

    private func makeCluster(_ count: Int = 4) -> PlaneCluster {
        let cluster = PlaneCluster(count)
        cluster.warmUp()
        return cluster
    }

    private func incrementingAll(in cluster: PlaneCluster) -> CrossSlotTransaction {
        CrossSlotTransaction(
            requiring: [],
            steps: keys.map { .update(EntryUpdate(key: $0, value: .edit(.add(1)), expiry: .keep)) },
            holder: cluster.replicas[0].locks.makeHolder(), concern: .one,
            joining: SlotJoining(at: cluster.replicas[0]))
    }

    private func requests(of progress: CrossSlotTransaction.Progress) -> [CacheRequest] {
        if case .ask(let requests) = progress { requests } else { [] }
    }

    /// Makes the requests side by side at node 0; `meanwhile` is called in each millisecond until they are answered.
    private func answers(
        to progress: CrossSlotTransaction.Progress, in cluster: PlaneCluster,
        meanwhile: (Int) -> Void = { _ in }
    ) -> [CacheAnswer] {
        let operations = requests(of: progress).map { cluster.begin($0, at: 0) }
        for milliseconds in 0..<2_000
        where operations.contains(where: { cluster.answer(to: $0, at: 0) == nil }) {
            meanwhile(milliseconds)
            cluster.wire.advance(by: .milliseconds(1))
        }
        return operations.compactMap { cluster.answer(to: $0, at: 0) }
    }

    private func finish(
        _ transaction: inout CrossSlotTransaction, from first: CrossSlotTransaction.Progress,
        in cluster: PlaneCluster
    ) -> [ValueEdit.Outcome?]? {
        var progress = first
        for _ in 0..<10 where !requests(of: progress).isEmpty {
            progress = transaction.receive(answers(to: progress, in: cluster))
        }
        guard case .ended(.decided(let results?)) = progress else { return nil }
        return results.map { if case .updated(let result) = $0 { result.edit } else { nil } }
    }

    private var ones: [ValueEdit.Outcome?] { keys.map { _ in .number(1) } }

    @Test("A key that a check has found absent stays so until the other primaries have checked theirs")
    func checkOfAbsence() throws {
        let cluster = makeCluster()
        let absent = [cluster.key(ownedBy: [1, 2]), cluster.key(ownedBy: [2, 1])]
        var check = CrossSlotTransaction(
            requiring: absent.map { SlotTransaction.Requirement(key: $0, version: nil) }, steps: [],
            holder: cluster.replicas[0].locks.makeHolder(), concern: .one, aim: .check,
            joining: SlotJoining(at: cluster.replicas[0]))
        let parts = requests(of: check.begin())
        try #require(parts.map(\.key) == absent)

        let first = answers(to: .ask([parts[0]]), in: cluster)
        let update = EntryUpdate(key: absent[0], value: .edit(.add(1)), expiry: .keep)
        _ = cluster.begin(.update(update, concern: .one), at: 3)
        cluster.wire.advance(by: .milliseconds(20))
        let (meanwhile, second) = (cluster.held(absent[0], at: 1), answers(to: .ask([parts[1]]), in: cluster))
        let next = check.receive(first + second)
        let result = finish(&check, from: next, in: cluster)
        cluster.wire.advance(by: .milliseconds(20))

        #expect(meanwhile == nil && result == [])
        #expect(cluster.held(absent[0], at: 1) == "1" && cluster.replicas.allSatisfy { $0.locks.isEmpty })
    }

    @Test("Each primary gets one request, and the entry node keeps the new entries of only its own slots")
    func oneRequest() {
        let cluster = makeCluster()
        var transaction = incrementingAll(in: cluster)
        let first = transaction.begin()

        #expect(requests(of: first).count == 4 && finish(&transaction, from: first, in: cluster) == ones)
        for key in keys {
            #expect(cluster.held(key, at: 0) == (cluster.replicas[0].owns(KeySlot(of: key.span)) ? "1" : nil))
            #expect(cluster.read(key, at: 0) == "1")
        }
        #expect(cluster.replicas.allSatisfy { $0.locks.isEmpty })
    }

    @Test(
        "Stand-ins take over the slots of a primary that is lost before or after it has locked",
        arguments: [false, true])
    func lostPrimary(hasLocked: Bool) {
        let cluster = makeCluster()
        var transaction = incrementingAll(in: cluster)
        var progress = transaction.begin()
        if hasLocked { progress = transaction.receive(answers(to: progress, in: cluster)) }

        cluster.wire.stations[2].isDown = true
        cluster.wire.cut(2)

        #expect(finish(&transaction, from: progress, in: cluster) == ones)
        #expect(keys.allSatisfy { cluster.read($0, at: 0) == "1" })
    }

    @Test("A commit whose primary stalls is applied once", arguments: [100, 400, 600, 800, 1_500])
    func stalledPrimary(milliseconds: Int) {
        let cluster = makeCluster()
        var transaction = incrementingAll(in: cluster)
        let commit = transaction.receive(answers(to: transaction.begin(), in: cluster))

        cluster.wire.stations[2].isDeaf = true
        let end = transaction.receive(
            answers(to: commit, in: cluster) { if $0 == milliseconds { cluster.wire.undeafen(2) } })
        cluster.wire.undeafen(2)
        cluster.wire.advance(by: .seconds(2))

        #expect(finish(&transaction, from: end, in: cluster) == ones)
        #expect(keys.allSatisfy { cluster.read($0, at: 0) == "1" })
    }

    @Test("A commit whose answer is late is applied once, and reported", arguments: [400, 600, 800])
    func lateAnswer(milliseconds: Int) {
        let cluster = makeCluster()
        var transaction = incrementingAll(in: cluster)
        let commit = transaction.receive(answers(to: transaction.begin(), in: cluster))

        cluster.wire.stations[0].isDeaf = true
        let end = transaction.receive(
            answers(to: commit, in: cluster) { if $0 == milliseconds { cluster.wire.undeafen(0) } })

        #expect(finish(&transaction, from: end, in: cluster) == ones)
        #expect(keys.allSatisfy { cluster.read($0, at: 0) == "1" })
    }

    @Test("A commit follows the slots that have moved to a new member since they were locked")
    func join() {
        let cluster = makeCluster(3)
        for number in 0..<2 { cluster.place(number, on: 2) }
        var transaction = incrementingAll(in: cluster)
        let commit = transaction.receive(answers(to: transaction.begin(), in: cluster))

        cluster.replicas[2].primaryState.doubt(nil, at: .zero)
        for number in 0..<3 { cluster.place(number, on: 3) }

        #expect(requests(of: commit).count == 2 && finish(&transaction, from: commit, in: cluster) == ones)
        #expect(keys.allSatisfy { cluster.read($0, at: 1) == "1" })
        #expect(cluster.replicas.allSatisfy { $0.locks.isEmpty })
    }

    @Test("A transaction finds the keys that their primary has evicted and another owner still holds")
    func evictedKeys() {
        let cluster = makeCluster()
        let held = stride(from: 0, to: keys.count, by: 3).map { keys[$0] }
        for key in held { _ = cluster.write("41", key, .all, at: 0) }
        cluster.wire.advance(by: .milliseconds(100))
        for key in held {
            for number in 0..<4 where cluster.replicas[number].ownership.isPrimary(of: KeySlot(of: key.span))
            {
                cluster.evict(key, at: number)
                #expect(cluster.held(key, at: number) == nil)
            }
        }
        var transaction = incrementingAll(in: cluster)

        let results = finish(&transaction, from: transaction.begin(), in: cluster)

        #expect(results == keys.map { .number(held.contains($0) ? 42 : 1) })
    }

    @Test(
        "A transaction succeeds although its entries do not fit into their primary together",
        arguments: [0, 1], [CrossSlotTransaction.Aim.commit, .commitHeld])
    func entriesExceedPrimary(primary: Int, aim: CrossSlotTransaction.Aim) {
        let cluster = makeCluster()
        let own = (0..<400).map { bytes("large:\($0)") }.filter {
            cluster.replicas[primary].ownership.isPrimary(of: KeySlot(of: $0.span))
        }
        // Each other member holds two values, and the primary has room for four of the six.
        var requirements: [SlotTransaction.Requirement] = []
        let value = [UInt8](repeating: 7, count: 3_500_000)
        for other in 0..<4 where other != primary {
            for key in own.dropFirst().filter({ cluster.replicas[other].owns(KeySlot(of: $0.span)) }).prefix(
                2)
            {
                _ = cluster.begin(
                    .update(EntryUpdate(key: key, value: .store(value)), concern: .all), at: primary)
                cluster.wire.advance(by: .milliseconds(100))
                let held = cluster.replicas[other].store.metadata(forKey: key.span, in: KeySlot(of: key.span))
                requirements.append(.init(key: key, version: held?.version))
            }
        }
        var transaction = CrossSlotTransaction(
            requiring: requirements,
            steps: [.update(EntryUpdate(key: own[0], value: .edit(.add(1)), expiry: .keep))], holder: 7,
            concern: .one, aim: aim, joining: SlotJoining(at: cluster.replicas[0]))

        #expect(requirements.count { $0.version != nil } == 6)
        #expect(finish(&transaction, from: transaction.begin(), in: cluster) == [.number(1)])
    }

    @Test(
        "A read of one version of a collection finds it although the primary has evicted it",
        arguments: [0, 1])
    func evictedCollection(primary: Int) throws {
        let cluster = makeCluster()
        let key = try #require(
            keys.first { cluster.replicas[primary].ownership.isPrimary(of: KeySlot(of: $0.span)) })
        let addition = EntryUpdate(key: key, CollectionOperation(.put, of: .set).appending(bytes("member")))
        _ = cluster.wait(for: .update(addition, concern: .all), at: 0)
        let (store, slot) = (cluster.replicas[primary].store, KeySlot(of: key.span))
        let held = store.metadata(forKey: key.span, in: slot)
        let version = try #require(held?.version)
        cluster.evict(key, at: primary)
        #expect(store.metadata(forKey: key.span, in: slot) == nil)

        let read = EntryUpdate(
            key: key, condition: .ifVersion(version), CollectionOperation(.count, of: .set))
        let answer = cluster.wait(for: .update(read, concern: .one), at: 0)?.answer

        guard case .updated(let result) = answer else { throw OperationFailure.notReady }
        #expect(result.collection?.number == 1)
    }

    @Test("A full primary does not ask again at the commit about keys that were absent when it locked them")
    func absentKeys() {
        let cluster = makeCluster()
        for key in keys { _ = cluster.write("41", key, .all, at: 0) }
        cluster.wire.advance(by: .milliseconds(100))
        for key in keys {
            for number in 0..<4 where cluster.held(key, at: number) != nil { cluster.evict(key, at: number) }
        }
        var transaction = CrossSlotTransaction(
            requiring: keys.map { .init(key: $0, version: nil) },
            steps: keys.map { .update(EntryUpdate(key: $0, value: .edit(.add(1)), expiry: .keep)) },
            holder: 7, concern: .one, joining: SlotJoining(at: cluster.replicas[0]))
        let commit = transaction.receive(answers(to: transaction.begin(), in: cluster))
        // Only the entry node reaches the primaries now, so a replica query would have to time out.
        for number in 1..<4 { cluster.wire.stations[number].unheard = [1, 2, 3] }
        let start = cluster.wire.now

        #expect(finish(&transaction, from: commit, in: cluster) == ones)
        #expect(cluster.wire.now < start + .milliseconds(10))
    }

    @Test("A holder that finds a further key locked gives up its own locks in that part")
    func growingHolder() {
        let cluster = makeCluster()
        let own = keys.filter { cluster.replicas[1].ownership.isPrimary(of: KeySlot(of: $0.span)) }
        func reading(_ keys: some Sequence<[UInt8]>, as holder: UInt64) -> [CacheAnswer] {
            var transaction = CrossSlotTransaction(
                requiring: [], steps: keys.map { .read(key: $0) }, holder: holder, concern: .one,
                aim: .readOnLocking,
                joining: SlotJoining(at: cluster.replicas[0]))
            return answers(to: transaction.begin(), in: cluster)
        }

        #expect(
            reading([own[0]], as: 1) + reading([own[1]], as: 2) == [
                .decided([.missing]), .decided([.missing]),
            ])
        #expect(reading(own.prefix(2), as: 1) == [SlotTransaction.busyAnswer])
        #expect(reading(own.prefix(2), as: 2) == [.decided([.missing, .missing])])
    }
}
