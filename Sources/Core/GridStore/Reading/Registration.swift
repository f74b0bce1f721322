private import CGridMemory
private import GridCollections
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
        // Release ordering: a writer that sees this word instead of the one from `leave()` must also know that the previous visit is over.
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
        case .hit: unsafe record.pointee.hitCount.increase(by: 1)
        case .absent: unsafe record.pointee.absentCount.increase(by: 1)
        case .deleted: unsafe record.pointee.deletedCount.increase(by: 1)
        case .expired: unsafe record.pointee.expiredCount.increase(by: 1)
        }
    }
}
