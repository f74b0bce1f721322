import GridDeterminism
import GridIdentity
import GridLink
import GridReplication
import GridStore
import GridVersioning
import Synchronization
import Testing

@testable import GridNode

private let wall = WallTime(milliseconds: 1_000_000_000_000)

private final class Flag: Sendable {
    let value = Atomic(false)
}

extension Replica {
    @discardableResult
    fileprivate func apply(_ update: EntryUpdate) -> UpdateResult? {
        var woken: [Outbox] = []
        let answer = Executor(self).answer(.update(update, concern: .one), at: wall, waking: &woken)
        return if case .updated(let result)? = answer { result } else { nil }
    }

    fileprivate func value(of key: [UInt8]) -> [UInt8]? {
        store.value(forKey: key.span, fingerprint(of: key.span), at: wall)
    }
}

@Suite("Threads that change one key of one node")
struct ThreadOrderTests {
    private let key = bytes("session")
    private let replica = Replica(
        node: identity(0).node,
        store: ShardedStore(
            StoreConfiguration(
                shardCount: 1, memoryLimitInBytes: 16 << 20, compressionThresholdInBytes: 512, hashSeed: 7)),
        clock: HybridLogicalClock(maximumOffset: .milliseconds(500)))

    init() { makeOwnership(local: 0, count: 1, replicaCount: 1).impose(on: replica) }

    /// Counts how often `step` fails while another task does `rival` over and over.
    private func failureCount(
        of step: @escaping @Sendable (Int) -> Bool, beside rival: @escaping @Sendable () -> Void
    ) async -> Int {
        let isOver = Flag()
        return await withTaskGroup(of: Int.self) { group in
            group.addTask {
                for _ in 0..<2_000_000 where !isOver.value.load(ordering: .relaxed) { rival() }
                return 0
            }
            group.addTask {
                defer { isOver.value.store(true, ordering: .relaxed) }
                return (0..<4_000).count { !step($0) }
            }
            return await group.reduce(0, +)
        }
    }

    @Test("A change of the expiry never undoes a write, be it compressed or not", arguments: [10, 4_000])
    func writeBesideEdit(byteCount: Int) async {
        let (replica, key) = (replica, key)
        let renewal = EntryUpdate(
            key: key, condition: .ifPresent, value: .keep, expiry: .at(wall + .seconds(9)))

        let undoneCount = await failureCount { number in
            let value = bytes("\(number)") + [UInt8](repeating: 7, count: byteCount)
            let write = try? replica.write(value, forKey: key, .one, at: wall)
            return write != nil && replica.value(of: key) == value
        } beside: {
            replica.apply(renewal)
        }

        #expect(undoneCount == 0)
    }

    @Test("An edit never undoes a delete")
    func deleteBesideEdit() async {
        let (replica, key) = (replica, key)
        let edit = EntryUpdate(key: key, condition: .ifPresent, value: .edit(.add(1)), expiry: .keep)

        let undoneCount = await failureCount { _ in
            replica.apply(EntryUpdate(key: key, value: .store(bytes("0"))))
            let write = replica.apply(EntryUpdate(key: key, value: .delete))
            return write != nil && replica.value(of: key) == nil
        } beside: {
            replica.apply(edit)
        }

        #expect(undoneCount == 0)
    }

    @Test("A transaction sees an invalidation in all its steps or in none")
    func transactionBesideInvalidation() async {
        let (replica, key, tag) = (replica, key, TagID(tag: bytes("tag").span))
        let write = EntryUpdate(key: key, value: bytes("1"), behind: EntryLabel(tags: [tag]), expiry: .never)
        let reads = SlotTransaction(steps: Array(repeating: .read(key: key), count: 4))

        let tornCount = await failureCount { _ in
            let executor = TransactionExecutor(
                replica: replica, executionGuard: ExecutionGuard(), wall: wall,
                maximumAnswerByteCount: 1 << 20)
            replica.apply(write)
            return (try? executor.execute(reads).get().answers).map { Set($0).count == 1 } ?? false
        } beside: {
            let stamp = replica.clock.stamp(at: wall)
            _ = replica.tags.raise([TagFences.Fence(tag: tag.rawValue, stamp: stamp)], at: wall)
        }

        #expect(tornCount == 0)
    }

    @Test("A watch finds either a version or the stamp of an absence, whatever happens to the key meanwhile")
    func watchBesideDelete() async {
        let (replica, key) = (replica, key)
        var forwarded = ForwardedRequest(
            .read(key: key, isThorough: true), .one, for: .user(OperationID(rawValue: 0)), tracedBy: nil,
            timeout: .seconds(1), at: .zero)
        forwarded.options.watches = true

        let blindCount = await failureCount { [forwarded] _ in
            let outcome = try? ForwardedRequestExecutor(replica: replica).execute(
                forwarded, after: nil, at: Moment(instant: .zero, wall: wall))
            guard case .read(.read(let form, _, let absentSince, _))? = outcome else { return true }
            return (absentSince == nil) == (form?.metadata.isTombstone == false)
        } beside: {
            replica.apply(EntryUpdate(key: key, value: .store(bytes("0"))))
            replica.apply(EntryUpdate(key: key, value: .delete))
        }

        #expect(blindCount == 0)
    }
}
