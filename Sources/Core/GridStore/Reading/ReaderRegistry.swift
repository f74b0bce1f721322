private import CGridMemory
import Synchronization

/// Tracks which threads are reading which shards of a store without a lock.
///
/// A reader may access the entries of a shard for as long as it is registered there. So unreachable memory is reused only after all
/// readers that were registered when it became unreachable have left; see ``GracePeriod``.
///
/// Every thread has its own record, so registering writes one word, and readers do not slow each other down. A processor may perform
/// the look-up before that write is visible. Writers enforce the order with a memory fence on all threads (`membarrier`), which is
/// needed far less often than reads occur. Threads beyond the first 64 have no record and read under the lock.
///
/// With a seqlock, copying a value during a write would be a data race, and the store could never unmap a page that a reader
/// might be in. Shared epoch counters and reader-writer locks would add an atomic update to every read.
///
/// Source: Desnoyers, McKenney, Stern, Dagenais, Walpole, "User-Level Implementations of Read-Copy Update" (IEEE TPDS 2012),
/// section 5.3.
final class ReaderRegistry: Sendable {
    /// Stands for all shards of a store.
    static let everyShard = 0xFFFE

    /// Whether the system can fence other threads; if not, every reader fences itself.
    private static let canFenceOthers = grid_can_fence_all_threads()

    // Memory safety: the records stay in place as long as the registry. The last one stands for all threads without a number,
    // and is never written.
    private let records = FixedTable(count: grid_thread_number_count + 1) { _ in ReaderRecord() }
    /// A bit for each thread that has ever read the store.
    private let knownThreads = Atomic<UInt64>(0)
    /// How many fences in all threads have begun, and the greatest number of one that has ended.
    private let begunFenceCount = Atomic<UInt64>(0)
    private let endedFence = Atomic<UInt64>(0)

    /// Registers the running thread as a reader of a shard; everything that it finds there from now on stays in place until it
    /// leaves.
    ///
    /// - Returns: `nil` if all records are in use; the caller must then read under the lock.
    /// - Precondition: the thread is not registered.
    func enter(shard number: Int) -> Registration? {
        if let registration = enterAgain(shard: number) { return registration }
        let thread = Int(grid_thread_number())
        guard thread < grid_thread_number_count else { return nil }
        if records[thread].place.load(ordering: .relaxed) == 0 {
            // A writer that does not see this bit yet has made its changes before this thread reads.
            knownThreads.bitwiseOr(1 << UInt64(thread), ordering: .relaxed)
            records[thread].isFencedByOthers.store(Self.canFenceOthers, ordering: .relaxed)
        }
        defer { atomicMemoryFence(ordering: .sequentiallyConsistent) }
        return unsafe Registration(records.pointer(to: thread), shard: number)
    }

    /// The fast path of ``enter(shard:)`` for a known thread that needs no fence of its own; `nil` for any other thread.
    @inline(__always)
    func enterAgain(shard number: Int) -> Registration? {
        let record = unsafe records.pointer(to: Int(grid_known_thread_number()))
        guard unsafe record.pointee.isFencedByOthers.load(ordering: .relaxed) else { return nil }
        return unsafe Registration(record, shard: number)
    }

    /// Adds what readers have counted to `total`.
    func addStatistics(to total: inout StoreStatistics) {
        for thread in BitPositions(bits: knownThreads.load(ordering: .acquiring)) {
            total.hitCount += records[thread].hitCount.load(ordering: .relaxed)
            let deletedCount = records[thread].deletedCount.load(ordering: .relaxed)
            let expiredCount = records[thread].expiredCount.load(ordering: .relaxed)
            total.deletedMissCount += deletedCount
            total.expiredMissCount += expiredCount
            total.missCount +=
                deletedCount + expiredCount + records[thread].absentCount.load(ordering: .relaxed)
        }
    }
}

// MARK: - Waiting for readers

/// An RCU grace period, which ends when no reader can see the entries that had left a shard's index before it began.
struct GracePeriod {
    fileprivate let shardNumber: Int
    /// How many fences had begun before; any later one counts.
    fileprivate let earlierFenceCount: UInt64
    /// Whether such a fence has completed, so that ``awaited`` is complete.
    fileprivate var isFenced = false
    /// The threads that were reading the shard at the fence, with their ``ReaderRecord/place`` words.
    fileprivate var awaited: [(thread: Int, word: UInt64)] = []
}

extension ReaderRegistry {
    /// Begins a grace period for what was taken out of the index of a shard before this call.
    func beginGracePeriod(inShard number: Int) -> GracePeriod {
        let ownPlace = records[Int(grid_known_thread_number())].place.load(ordering: .relaxed)
        precondition(ReaderRecord.isAway(ownPlace), "the store is changed by what it calls")
        // Makes the index changes visible to all threads before the fence count is read.
        atomicMemoryFence(ordering: .sequentiallyConsistent)
        return GracePeriod(
            shardNumber: number, earlierFenceCount: begunFenceCount.load(ordering: .sequentiallyConsistent))
    }

    /// Whether a grace period is over; polls its readers up to `pollLimit` times.
    ///
    /// A fence on all threads takes as long as several writes, and one serves all shards. So only an urgent caller runs one; the
    /// other callers wait until an urgent one has.
    func hasPassed(_ period: inout GracePeriod, pollLimit: Int, isUrgent: Bool) -> Bool {
        if !period.isFenced {
            let others = otherThreads
            if others.isEmpty { return true }
            guard hasFenced(since: period.earlierFenceCount, isUrgent: isUrgent) else {
                return false
            }
            period.isFenced = true
            for thread in others {
                let word = records[thread].place.load(ordering: .acquiring)
                if ReaderRecord.isReading(word, shard: period.shardNumber) {
                    period.awaited.append((thread, word))
                }
            }
        }
        for _ in 0..<pollLimit {
            period.awaited.removeAll { thread, word in
                records[thread].place.load(ordering: .acquiring) != word
            }
            if period.awaited.isEmpty { return true }
        }
        return false
    }

    /// Waits until all readers that are now registered in a shard have left it.
    ///
    /// Readers only copy, so they are gone in a moment, or as soon as the system lets them run.
    func waitForReaders(ofShard number: Int) {
        var period = beginGracePeriod(inShard: number)
        while !hasPassed(&period, pollLimit: 1_024, isUrgent: true) { letOthersRun() }
    }

    /// Yields the CPU, so that an awaited reader can run.
    func letOthersRun() { grid_yield() }

    /// Whether any thread but the running one has ever read the store.
    var hasOtherThreads: Bool { !otherThreads.isEmpty }

    /// Whether no other thread can see what the running one has taken out of an index.
    var isSoleReader: Bool {
        atomicMemoryFence(ordering: .sequentiallyConsistent)
        return !hasOtherThreads
    }

    /// The threads that may be reading: all known ones except the current thread, which is the writer.
    private var otherThreads: BitPositions<UInt64> {
        let own: UInt64 = 1 << UInt64(grid_thread_number())
        return BitPositions(bits: knownThreads.load(ordering: .sequentiallyConsistent) & ~own)
    }

    /// Whether a fence on all threads has run after the first `earlierFenceCount` ones; runs one if `isUrgent`.
    private func hasFenced(since earlierFenceCount: UInt64, isUrgent: Bool) -> Bool {
        if !Self.canFenceOthers || endedFence.load(ordering: .acquiring) > earlierFenceCount { return true }
        guard isUrgent else { return false }
        let number = begunFenceCount.wrappingAdd(1, ordering: .sequentiallyConsistent).newValue
        let isDone = grid_fence_all_threads()
        precondition(isDone, "the system has ceased to fence threads")
        endedFence.max(number, ordering: .acquiringAndReleasing)
        return true
    }
}
