import GridDeterminism
import GridIdentity
import GridReplication
import GridStore
import Testing

@testable import GridNode

@Suite("Data planes: requests with large answers")
struct LargeAnswerTests {
    enum Form: CaseIterable {
        case orderedRead, watch, transaction, swap, listing, listingInTransaction
    }

    private let cluster = PlaneCluster(4)
    private let key: [UInt8]

    init() {
        cluster.warmUp()
        key = cluster.key(ownedBy: [0, 1])
    }

    private var listing: EntryUpdate { EntryUpdate(key: key, CollectionOperation(.list, of: .set)) }

    private func fill(for form: Form, byteCount: Int = 300_000) {
        guard form == .listing || form == .listingInTransaction else {
            return cluster.plant(String(repeating: "x", count: byteCount), key, at: 0)
        }
        var addition = CollectionOperation(.put, of: .set)
        for number in 0..<byteCount / 1_000 {
            let member = bytes("\(number)" + String(repeating: "x", count: 1_000))
            addition.append(member.span)
        }
        _ = cluster.ask(.update(EntryUpdate(key: key, addition), concern: .one), at: 0)
    }

    private func request(_ form: Form) -> CacheRequest {
        let swap = EntryUpdate(key: key, value: .store([1]), reportsPrevious: true)
        return switch form {
        case .orderedRead: .orderedRead(key: key)
        case .watch: .orderedRead(key: key, watches: true)
        case .transaction: .transaction(SlotTransaction(steps: [.read(key: key)]), concern: .one)
        case .swap: .transaction(SlotTransaction(steps: [.update(swap)]), concern: .one)
        case .listing: .update(listing, concern: .one)
        case .listingInTransaction: .transaction(SlotTransaction(steps: [.update(listing)]), concern: .one)
        }
    }

    private func ask(_ request: CacheRequest, _ size: RequestSize, at entry: Int = 2) -> CacheAnswer? {
        cluster.answer(
            to: cluster.wire.run(entry) { $0.begin(request, size: size, at: $1, into: &$2) }, at: entry)
    }

    @Test(
        "A large answer is made only once its caller has been told its size", arguments: Form.allCases,
        [0, 2])
    func largeAnswer(form: Form, entry: Int) throws {
        fill(for: form)
        var sentByteCount = 0
        cluster.wire.onWritten = { if $0 == 2 { sentByteCount += $1.count } }

        let size = try #require(ask(request(form), .unknown, at: entry)?.postponedSize)

        #expect(sentByteCount < 400)
        #expect((300_000..<305_000).contains(size.byteCount))
        let answer = try #require(ask(request(form), size, at: entry))
        #expect(answer.postponedSize == nil)
        #expect(answer.valueByteCount == (form == .watch ? 0 : size.byteCount))
        #expect(cluster.leftovers == [0, 0, 0, 0])
    }

    @Test("A transaction that names a value thousands of times is postponed for what it can return")
    func repeatedValue() {
        fill(for: .transaction)
        let steps = [SlotTransaction.Step](repeating: .read(key: key), count: 16_000)

        let answer = ask(.transaction(SlotTransaction(steps: steps), concern: .one), .unknown)

        #expect(
            answer?.postponedSize?.byteCount == 2
                * cluster.replicas[0].store.configuration.maximumValueByteCount)
    }

    @Test("A value that travels compressed is postponed by its own length", arguments: [false, true])
    func compressedValue(isOrdered: Bool) {
        let value = [UInt8](repeating: 7, count: 300_000)
        _ = cluster.ask(.update(EntryUpdate(key: key, value: .store(value)), concern: .all), at: 0)

        let answer = ask(isOrdered ? .orderedRead(key: key) : .read(key: key, level: .one), .unknown)

        #expect(answer?.postponedSize?.byteCount == 300_000)
    }

    @Test("An edit far behind the end of a string is postponed, and one within it is not", arguments: [0, 2])
    func gap(entry: Int) throws {
        let edit = CacheRequest.update(
            EntryUpdate(key: key, value: .edit(.overwrite([1], offset: 300_000))), concern: .one)

        let size = try #require(ask(edit, .unknown, at: entry)?.postponedSize)

        #expect(size.byteCount == 300_000)
        #expect(ask(edit, size, at: entry)?.version(atStep: 0) != nil)
        #expect(ask(edit, .unknown, at: entry)?.version(atStep: 0) != nil)
    }

    @Test("A small answer is not postponed", arguments: Form.allCases)
    func smallAnswer(form: Form) throws {
        fill(for: form, byteCount: 100_000)

        let answer = try #require(ask(request(form), .unknown))

        #expect(answer.postponedSize == nil)
    }

    @Test("A short read of a large collection is not postponed, and counts as one hit")
    func shortRead() {
        fill(for: .listing)
        let count = EntryUpdate(key: key, CollectionOperation(.count, of: .set))
        let request = CacheRequest.transaction(SlotTransaction(steps: [.update(count)]), concern: .one)
        func hitCount(_ size: RequestSize) -> UInt64 {
            let before = cluster.replicas[0].store.statistics.hitCount
            #expect(cluster.text(ask(request, size)) == "decided")
            return UInt64(cluster.replicas[0].store.statistics.hitCount - before)
        }

        #expect(hitCount(.unknown) == hitCount(.ignored))
    }

    @Test("An attempt to lock is postponed for what will be read, and takes no lock")
    func attempt() throws {
        fill(for: .transaction)
        func attempt(previewing previews: [SlotTransaction.Step]) -> CacheRequest {
            let locking = SlotTransaction.Locking(.attempt, holder: 7, previews: previews)
            return .transaction(SlotTransaction(steps: [.read(key: key)], locking: locking), concern: .one)
        }

        let answer = ask(attempt(previewing: [.read(key: key)]), .unknown)

        #expect(answer?.postponedSize?.byteCount == 300_000)
        #expect(cluster.replicas[0].locks.isEmpty)
        #expect(ask(attempt(previewing: []), .unknown) == .decided([.missing]))
    }

    @Test(
        "An owner with large answers unsent postpones further ones, but not for ever",
        arguments: [true, false])
    func crowdedOwner(isOrdered: Bool) throws {
        fill(for: .transaction, byteCount: 2_500_000)
        let read = isOrdered ? request(.orderedRead) : .read(key: key, level: .one)
        var size = RequestSize(byteCount: 2_500_000)
        #expect(ask(read, size, at: 3)?.valueByteCount == 2_500_000)
        cluster.wire.stations[3].isDeaf = true
        _ = ask(read, size, at: 3)

        for _ in 1..<RequestSize.maximumPostponementCount {
            size = try #require(ask(read, size)?.postponedSize)
        }

        #expect(size.byteCount == 2_500_000 && size.awaitsOwner)
        #expect(ask(read, size)?.valueByteCount == 2_500_000)
        cluster.wire.undeafen(3)
        #expect(ask(read, RequestSize(byteCount: 2_500_000))?.valueByteCount == 2_500_000)
    }
}
