private import GridCollections
import GridDeterminism
import GridVersioning
private import Synchronization

/// From whom old entries are taken: what the data planes need to know of a node's ``PartitionHistory``.
///
/// An old entry may have been deleted so long ago that nobody remembers. So it travels with the recent marks of its sender, and is
/// refused unless the receiver has one of them, too. No order of messages and no delay can get it past that.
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
    /// A single write has none, because it is new; one that has grown old on its way is refused.
    func trusts(_ marks: [PartitionHistory.Mark]) -> Bool {
        recentMarks.withLock { own in
            marks.isEmpty ? own.isEmpty : marks.contains { $0 != 0 && own.contains($0) }
        }
    }

    /// Another number whenever the node begins to give up its old entries, and when it is done; odd in between.
    var revision: UInt32 { revisions.load(ordering: .acquiring) }

    /// Whether old entries may still be passed on that were looked at as of `revision`.
    func isCurrent(_ revision: UInt32) -> Bool { revision == self.revision && revision.isMultiple(of: 2) }

    /// Lets nothing old come or go while `giveUp` runs, and until ``marks`` are set again.
    func suspend(during giveUp: () -> Void) {
        // No generation has this mark.
        marks = [0]
        revisions.wrappingAdd(1, ordering: .releasing)
        giveUp()
        revisions.wrappingAdd(1, ordering: .releasing)
    }
}
