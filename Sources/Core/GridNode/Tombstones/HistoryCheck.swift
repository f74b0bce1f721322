private import GridCollections
import GridDeterminism
import GridVersioning
private import Synchronization

/// Decides from which members this node accepts old entries; it is the part of the ``PartitionHistory`` that data planes share.
///
/// An old entry may have been deleted so long ago that its tombstone is gone. So it travels with the recent marks of its sender,
/// and the receiver refuses it unless it shares one of them. Unlike a time window, this check holds however messages are delayed
/// or reordered.
final class HistoryCheck: Sendable {
    /// How long a generation lasts.
    let period: Duration
    /// From which age on an entry is old.
    ///
    /// It is half of the time for which deletions are remembered: the other half is for comparing copies after a separation.
    let oldAge: Duration
    private let oldAgeInMilliseconds: UInt64
    private let recentMarks = Locked<[PartitionHistory.Mark]>([])
    private let revisions = Atomic<UInt32>(0)

    init(gracePeriod: Duration) {
        period = PartitionHistory.period(gracePeriod: gracePeriod)
        oldAge = period * (PartitionHistory.recentCount - 1)
        oldAgeInMilliseconds = oldAge.wholeMilliseconds
    }

    /// The recent marks of this node; ask for them before the entries that they go with.
    var marks: [PartitionHistory.Mark] {
        get { recentMarks.withLock { $0 } }
        set { recentMarks.withLock { $0 = newValue } }
    }

    func isOld(_ version: Version, at wall: WallTime) -> Bool {
        version.timestamp.wall.milliseconds + oldAgeInMilliseconds < wall.milliseconds
    }

    /// Whether old entries are taken that come with these marks.
    ///
    /// A direct write carries no marks, because it is new; one that has become old in transit is refused.
    func trusts(_ marks: [PartitionHistory.Mark]) -> Bool {
        recentMarks.withLock { own in
            marks.isEmpty ? own.isEmpty : marks.contains { $0 != 0 && own.contains($0) }
        }
    }

    /// A counter that increases when the node begins to discard its old entries, and again when it is done; it is odd in between.
    var revision: UInt32 { revisions.load(ordering: .acquiring) }

    /// Whether old entries that were read at `revision` may still be sent, because no discarding has run since.
    func isCurrent(_ revision: UInt32) -> Bool { revision == self.revision && revision.isMultiple(of: 2) }

    /// Keeps old entries from being sent or accepted while `giveUp` runs, and until ``marks`` are set again.
    func suspend(during giveUp: () -> Void) {
        // No generation has this mark.
        marks = [0]
        revisions.wrappingAdd(1, ordering: .releasing)
        giveUp()
        revisions.wrappingAdd(1, ordering: .releasing)
    }
}
