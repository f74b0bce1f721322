import GridDeterminism

/// When the cluster is healthy in the sense of the contract: no fault is in effect, and none is healing.
///
/// It follows from what the world does to the cluster, never from what members say of themselves. Joins, graceful leaves,
/// full memory and clock offsets below the permitted maximum are no faults.
struct FaultWindows {
    /// How long after its end a fault may be felt: suspicions run out, members return, and owners compare their copies.
    static let healingTime: Duration = .seconds(30)
    /// How long a process may take from its start until it serves, and a leave until the slots are placed anew.
    static let joiningTime: Duration = .seconds(5)

    private let healingTime: Duration
    /// Until when faults are felt that concern more than one member.
    private var sharedUntil: Instant
    /// The latest member to fall silent, and until when that is felt.
    private var silence: (member: Int, until: Instant)?
    /// Until when the owners of slots may be changing because of a join or a leave.
    private(set) var reshapingUntil = Instant.zero
    private(set) var hasHadFault = false

    /// `lastStart`: when the last of the first processes starts.
    init(lastStart: Instant, healingTime: Duration = healingTime) {
        self.healingTime = healingTime
        sharedUntil = lastStart + Self.joiningTime
    }

    /// Whether the cluster has been healthy from `start` until now.
    func isHealthy(since start: Instant) -> Bool { sharedUntil <= start && silence?.until ?? .zero <= start }

    /// The member whose silence has been the only fault from `start` until now.
    func soleSilentMember(since start: Instant) -> Int? {
        guard sharedUntil <= start, reshapingUntil <= start, let silence, silence.until > start else {
            return nil
        }
        return silence.member
    }

    /// A fault is in effect until `end`.
    mutating func noteFault(until end: Instant, healingFor healing: Duration? = nil) {
        hasHadFault = true
        sharedUntil = max(sharedUntil, end + (healing ?? healingTime))
    }

    /// A member answers nobody from `now` until `end`.
    mutating func noteSilence(of member: Int, from now: Instant, until end: Instant) {
        hasHadFault = true
        // A second silence, even of the same member, meets a cluster that has not healed.
        if let silence, silence.until > now { return noteFault(until: max(end, silence.until)) }
        silence = (member, end + healingTime)
    }

    /// A member joins or leaves.
    mutating func noteReshaping(at now: Instant) { reshapingUntil = now + Self.joiningTime * 2 }
}
