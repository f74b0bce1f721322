import GridDeterminism
import GridReplication

/// The master of each client host, as every node keeps it.
///
/// Copies converge in any order of merges: the higher generation wins, then the higher key. An entry lives as long as some node
/// sees its host and says so. Ages travel as durations, so no wall clock is involved.
struct AssignmentTable {
    enum MergeOutcome {
        /// The host is new, or has other masters now.
        case changed
        case unchanged
        /// The sender needs this table's entry.
        case outdated
    }

    private struct Entry {
        var assignment: MasterAssignment
        /// When the assignment's idle seconds were true.
        var storedAt: Instant
        /// Whether this node has made sure that its peers have this generation.
        var isShared = false

        func current(at now: Instant) -> MasterAssignment {
            var current = assignment
            let seconds = assignment.idleSeconds + Int(now.elapsed(since: storedAt).components.seconds)
            current.idleSeconds = min(seconds, MasterAssignment.maximumNumber)
            return current
        }
    }

    /// How often the presence of a host at a Sentinel is reported.
    static let renewalSeconds = 60
    /// A host that no Sentinel has seen for so long has only plain clients, which no plain port may confuse.
    static let demotionSeconds = 300
    static let lifetimeSeconds = 3_600

    private var entries: [String: Entry] = [:]

    subscript(host: String) -> MasterAssignment? { entries[host]?.assignment }

    func isShared(_ host: String) -> Bool { entries[host]?.isShared ?? true }

    func hasHost(of master: MasterAssignment.Master) -> Bool {
        entries.values.contains { $0.assignment.master == master }
    }

    func hosts(where isIncluded: (MasterAssignment) -> Bool) -> [String] {
        entries.filter { isIncluded($1.assignment) }.map(\.key)
    }

    /// The entries of these hosts for a report, or all entries.
    func assignments(of hosts: Set<String>?, at now: Instant) -> [MasterAssignment] {
        (hosts?.compactMap { entries[$0] } ?? Array(entries.values)).map { $0.current(at: now) }
    }

    mutating func assign(_ host: String, to master: MasterAssignment.Master, at now: Instant) {
        guard var assignment = entries[host]?.current(at: now) else {
            return store(MasterAssignment(host: host, master: master), at: now)
        }
        guard assignment.master != master else { return }
        var formers =
            assignment.formerMasters + (assignment.master.isPlainPort ? [assignment.master.key] : [])
        if master.isPlainPort { formers.removeAll { $0 == master.key } }
        assignment.formerMasters = formers.suffix(MasterAssignment.maximumFormerCount)
        assignment.master = master
        assignment.generation = min(assignment.generation + 1, MasterAssignment.maximumNumber)
        store(assignment, at: now)
    }

    /// Records that the peers have these assignments, unless they were replaced meanwhile.
    mutating func noteShared(_ assignments: [MasterAssignment]) {
        for shared in assignments where self[shared.host]?.rank == shared.rank {
            entries[shared.host]?.isShared = true
        }
    }

    /// Records that a host is present, if it was last seen at least `seconds` ago; returns whether the peers have to learn it.
    mutating func renew(_ host: String, ifIdleFor seconds: Int, at now: Instant) -> Bool {
        guard let entry = entries[host], entry.current(at: now).idleSeconds >= seconds else { return false }
        entries[host]?.assignment.idleSeconds = 0
        entries[host]?.storedAt = now
        return true
    }

    mutating func merge(_ received: MasterAssignment, at now: Instant) -> MergeOutcome {
        guard let known = entries[received.host]?.current(at: now),
            !known.rank.lexicographicallyPrecedes(received.rank)
        else {
            store(received, at: now)
            return .changed
        }
        guard known.rank == received.rank else { return .outdated }
        guard received.idleSeconds < known.idleSeconds else { return .unchanged }
        entries[received.host]?.assignment = received
        entries[received.host]?.storedAt = now
        return received.formerMasters == known.formerMasters ? .unchanged : .changed
    }

    /// Forgets the former masters, and later the entries, of the hosts that have long been absent.
    mutating func expire(at now: Instant) {
        for assignment in assignments(of: nil, at: now) where assignment.idleSeconds >= Self.demotionSeconds {
            entries[assignment.host]?.assignment.formerMasters = []
            if assignment.idleSeconds >= Self.lifetimeSeconds { entries[assignment.host] = nil }
        }
    }

    private mutating func store(_ assignment: MasterAssignment, at now: Instant) {
        if entries.count >= MasterAssignment.maximumCount, entries[assignment.host] == nil {
            // Dropping many at once spreads the cost of sorting.
            let idlest = assignments(of: nil, at: now).sorted { $0.idleSeconds > $1.idleSeconds }
            for dropped in idlest.prefix(entries.count / 16) { entries[dropped.host] = nil }
        }
        entries[assignment.host] = Entry(assignment: assignment, storedAt: now)
    }
}

extension MasterAssignment {
    fileprivate var rank: [UInt64] { [UInt64(generation), master.key, master.isPlainPort ? 0 : 1] }
}
