/// A rare state that a batch of runs should reach sometimes: what never happens is not tested.
///
/// Source: Antithesis, "Sometimes assertions", for the idea.
package enum Mark: String, Hashable, Sendable, CaseIterable {
    case suspicionRefuted = "a member refuted a suspicion"
    case deathDeclared = "a member was declared dead"
    case deadReturned = "a member that was declared dead came back"
    case mutualDeath = "two members declared each other dead"
    case mutualDeathMended = "two members that had declared each other dead reconciled"
    case epochRenewed = "a member was replaced by a newer epoch of itself"
    case heldDown = "a flapping member was held down"
    case relayRefused = "an indirect probe was refused"
    case stampRefused = "a timestamp too far ahead was rejected"
    case connectionDamaged = "a corrupt frame closed a connection"
    case datagramDamaged = "a corrupt datagram was dropped"
    case datagramEarly = "a datagram overtook the handshake of its connection"
    case datagramRepeated = "a datagram arrived twice"
    case connectionGivenUp = "packet loss closed a connection"
    case connectionForgotten = "a connection was blackholed"
    case connectionOvertaken = "a connection stalled and resumed"
    case outboxOverflowed = "a full outbox marked whole slots for repair"
    case writeSlowed = "a write was throttled for a lagging owner"
    case batchRetried = "a batch was retransmitted"
    case batchSentIndirectly = "a batch reached its owner through a third member"
    case copyAbandoned = "a replication was dropped because its outbox was full"
    case readRepaired = "a read repaired an owner"
    case slotsDiffered = "anti-entropy found slots in which two owners differ"
    case entryRepaired = "a missing entry was repaired on an owner that was not new"
    case entrySuperseded = "an entry arrived that was older than the local replica"
    case entryRefused = "a store rejected an entry from a peer"
    case entryEvicted = "an entry was evicted"
    case tombstoneEvicted = "a tombstone was evicted"
    case entryExpired = "an expired entry was removed"
    case tombstoneCollected = "a tombstone was collected after its grace period"
    case separated = "a member was away for longer than tombstones are kept"
    case coordinatorEnded = "a process exited with operations pending"
    case unreachableAnswered = "an operation failed because owners were unreachable"
    case timedOutAnswered = "an operation timed out"
    case overloadAnswered = "an operation was refused for overload"
    case stalenessProven = "a bounded-staleness read succeeded"
    case stalenessUnproven = "no owner could prove a staleness bound"
    case outdatedAnswered = "no owner had the version that a read required"
    case leftEmpty = "a member left after completing its handoff"
    case leftEarly = "a member left before completing its handoff"
}

/// How often each mark was reached.
package struct Marks: Hashable, Sendable {
    private var counts = [UInt64](repeating: 0, count: Mark.allCases.count)

    package init() {}

    package subscript(mark: Mark) -> UInt64 { counts[mark.position] }

    package mutating func reach(_ mark: Mark, count: UInt64 = 1) {
        counts[mark.position] += count
    }

    package mutating func add(_ others: Marks) {
        for index in counts.indices { counts[index] += others.counts[index] }
    }

    /// What was never reached, in the order of the cases.
    package var missing: [Mark] { Mark.allCases.filter { self[$0] == 0 } }
}
