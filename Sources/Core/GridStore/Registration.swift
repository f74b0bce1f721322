private import CGridMemory
import Synchronization

/// The visit of a thread to a shard: everything that it finds there stays in place until it leaves.
@safe struct Registration {
    // Memory safety: the record of the running thread, in a registry that lives as long as the store that is being called.
    private let record: UnsafePointer<ReaderRecord>

    /// Begins a visit.
    ///
    /// - Precondition: the thread is not on another one.
    @inline(__always)
    init(_ record: UnsafePointer<ReaderRecord>, shard number: Int) {
        unsafe self.record = unsafe record
        let word = unsafe record.pointee.place.load(ordering: .relaxed)
        precondition(ReaderRecord.isAway(word), "the store is used by what it calls")
        // Who sees this word instead of the one of the last departure must know what was read before that, too.
        unsafe record.pointee.place.store(
            word &+ UInt64(truncatingIfNeeded: number &+ 1), ordering: .releasing)
        grid_fence_compiler()
    }

    @inline(__always)
    func leave() {
        let word = unsafe record.pointee.place.load(ordering: .relaxed)
        unsafe record.pointee.place.store(ReaderRecord.afterVisit(word), ordering: .releasing)
    }

    /// Counts what came of a read; returns how many reads of the thread had the same outcome.
    @inline(__always)
    func count(_ outcome: ReadOutcome) -> UInt64 {
        switch outcome {
        case .hit: unsafe Self.increment(record.pointee.hitCount)
        case .absent: unsafe Self.increment(record.pointee.absentCount)
        case .deleted: unsafe Self.increment(record.pointee.deletedCount)
        case .expired: unsafe Self.increment(record.pointee.expiredCount)
        }
    }

    /// Adds one to a counter of the running thread; nobody else writes to it, so two steps are enough.
    @inline(__always)
    private static func increment(_ counter: borrowing Atomic<UInt64>) -> UInt64 {
        let count = counter.load(ordering: .relaxed) &+ 1
        counter.store(count, ordering: .relaxed)
        return count
    }
}
