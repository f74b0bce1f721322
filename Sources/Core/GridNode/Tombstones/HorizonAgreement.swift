import GridDeterminism
import GridIdentity
import GridReplication
import GridVersioning
import GridWire

/// Finds out with the other members up to which stamp every write has reached all of its owners.
///
/// Nothing older than what was written up to then can come from anywhere any more, so deletions up to it need not be remembered.
/// In each round a member tells the first one of the placement how far its own writes have got, and hears the least of all
/// in return: two small messages, however many members there are.
///
/// A value may have been read just before it was deleted, and come to an owner as a repair a moment later. So what was heard
/// counts one round later.
struct HorizonAgreement: Sendable {
    /// How far the writes have got that one member accepted.
    struct Progress: Hashable, Sendable {
        /// The fingerprint of the placement by which their owners were chosen.
        var placement: UInt64
        /// When the member placed the slots so: what it sent before may have gone to others.
        var placedAt: HybridTimestamp
        /// Every write up to this stamp has reached all owners.
        var delivered: HybridTimestamp
        /// Since when it has compared its copies twice with every owner that it is to ask; members up to 0.3.0 do not tell.
        var comparedSince = WallTime(milliseconds: 0)
    }

    /// How long a round takes in a small cluster.
    private static let interval = Duration.seconds(5)
    /// For every so many members it takes once as long again, so that the first one is not kept busy.
    private static let membersForInterval = 64

    /// How long before its answer a check may have been made.
    static let checkMargin = Duration.seconds(5)

    /// How long after the latest placement a member is taken to have compared its copies, if it does not say so; in a cluster in
    /// which one round asks all members.
    private let comparingTime: Duration
    /// When the next round begins, or `nil` before the node takes part.
    private(set) var nextRoundAt: Instant?
    /// When that is unless the round is shortened.
    private var fullRoundEndsAt = Instant.zero
    private var heard: (placement: UInt64, stamp: HybridTimestamp)?
    /// The latest placement under which a stamp was heard.
    private var agreedPlacement: UInt64?
    /// What the members have told the first one, by their index.
    private var reports: [Progress?] = []

    init(comparingTime: Duration) {
        self.comparingTime = comparingTime
    }

    mutating func beginRound(among memberCount: Int, at now: Instant) {
        fullRoundEndsAt = now + Self.interval * (1 + memberCount / Self.membersForInterval)
        nextRoundAt = fullRoundEndsAt
    }

    /// Shortens the round while nothing has been heard under this placement: the first agreement takes half a dozen rounds.
    mutating func hurry(placedAs placement: UInt64, at now: Instant) {
        if agreedPlacement != placement { nextRoundAt = now + fullRoundEndsAt.elapsed(since: now) / 5 }
    }

    /// The stamp that was heard in the round before, if the slots have not been placed anew since.
    mutating func takeHeard(placedAs placement: UInt64) -> HybridTimestamp? {
        defer { heard = nil }
        return heard.flatMap { $0.placement == placement ? $0.stamp : nil }
    }

    mutating func hear(_ stamp: HybridTimestamp, placedAs placement: UInt64) {
        (heard, agreedPlacement) = ((placement, stamp), placement)
        if nextRoundAt != nil { nextRoundAt = fullRoundEndsAt }
    }

    /// Takes a report, as the first member does; returns the stamp up to which all writes of all members have arrived, if that is
    /// known.
    mutating func receive(_ report: Progress, from member: Int, of memberCount: Int) -> HybridTimestamp? {
        if reports.count != memberCount
            || reports.contains(where: { $0 != nil && $0?.placement != report.placement })
        {
            reports = [Progress?](repeating: nil, count: memberCount)
        }
        reports[member] = report
        let known = reports.compactMap { $0 }
        guard known.count == memberCount, let delivered = known.map(\.delivered).min(),
            let placedAt = known.map(\.placedAt).max()
        else { return nil }
        // Who is alone has nobody to compare with.
        let rounds = 1 + max(0, memberCount - 2) / CheckSchedule.membersAtOnce
        let isCompared =
            memberCount == 1 || placedAt.wall + comparingTime * rounds <= delivered.wall
            || known.allSatisfy { placedAt.wall + Self.checkMargin <= $0.comparedSince }
        return isCompared && placedAt <= delivered ? delivered : nil
    }
}

extension WireWriter {
    mutating func write(_ progress: HorizonAgreement.Progress) {
        write(progress.placement)
        write(progress.placedAt.packed)
        write(progress.delivered.packed)
        write(progress.comparedSince.milliseconds)
    }
}

extension WireReader {
    @_lifetime(self: copy self)
    mutating func readProgress() throws(WireError) -> HorizonAgreement.Progress {
        HorizonAgreement.Progress(
            placement: try readUInt64(), placedAt: HybridTimestamp(packed: try readUInt64()),
            delivered: HybridTimestamp(packed: try readUInt64()),
            comparedSince: WallTime(milliseconds: remainingByteCount > 0 ? try readUInt64() : 0))
    }
}
