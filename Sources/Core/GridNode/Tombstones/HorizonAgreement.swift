import GridDeterminism
import GridIdentity
import GridReplication
import GridVersioning
import GridWire

/// Finds out with the other members up to which stamp every write has reached all of its owners.
///
/// No write from before that stamp, the *horizon*, can arrive any more, so tombstones up to it can be dropped. In each round a
/// member reports to the first member of the placement up to when its own writes are delivered, and gets the minimum of all
/// reports in return. That takes two small messages per member, whatever the size of the cluster.
///
/// A read may fetch a value just before its delete, and send it to an owner as a read repair a moment later. So a node applies a
/// horizon one round after it has received it.
struct HorizonAgreement: Sendable {
    /// One member's report of up to when its writes are delivered.
    ///
    /// In a message of kind 18, the four fields have 64 bits each, in the order of their declaration. The last one is in
    /// milliseconds.
    struct Progress: Hashable, Sendable {
        /// The fingerprint of the placement by which their owners were chosen.
        var placement: UInt64
        /// When the member adopted that placement; earlier writes may have gone to other owners.
        var placedAt: HybridTimestamp
        /// Every write up to this stamp has reached all owners.
        var delivered: HybridTimestamp
        /// Since when it has compared its copies twice with every owner that it is to ask.
        var comparedSince = WallTime(milliseconds: 0)
    }

    /// How long a round takes in a small cluster.
    private static let interval = Duration.seconds(5)
    /// A round takes one more ``interval`` for every this many members, which limits the load on the first member.
    private static let membersForInterval = 64

    /// How long before its answer a check may have been made.
    static let checkMargin = Duration.seconds(5)

    /// How long after the latest placement a member without completed checks is assumed to have compared its copies.
    ///
    /// The time is multiplied by the number of rounds of checks that it takes to ask all members.
    private let comparingTime: Duration
    /// When the next round begins, or `nil` before the node takes part.
    private(set) var nextRoundAt: Instant?
    /// When the next round begins if this one is not shortened.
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

    /// Shortens the round until there is a horizon under this placement, because the first agreement takes about six rounds.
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
        // A single member needs no comparison. In a large cluster, it takes several rounds of checks to ask every member.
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
            comparedSince: WallTime(milliseconds: try readUInt64()))
    }
}
