import GridDeterminism
import GridIdentity

/// Why a slot is to be compared with the copy of another owner; the earlier reason is taken up first.
package enum RepairReason: Int, CaseIterable, Hashable, Sendable {
    /// The peer has become an owner, and needs all of the slot.
    case handoff
    /// The peer has become an owner, but another member hands the slot off; this node compares it after its own handoffs.
    case laterHandoff
    /// The owner probably lacks something: a check found a difference, the outbox overflowed, or a batch with the slot was lost.
    case repair
    /// The owner probably lacks nothing, but this node must be sure.
    ///
    /// The primary has failed, a watermark depends on it, or this node is about to drop the slot or has regained it.
    case doubt
    /// A write may be lost in a slot with evictions; the slot is compared if the next check finds that its digests differ.
    ///
    /// Nodes suspect a slot after a gap or a repair in it, the slots of a member that has left, and all slots after a member has
    /// failed or returned.
    case suspicion
    /// This node could not send a change to all owners; it tells the peer, which then suspects the slot at the other owners.
    case gap
}

/// The slots that wait to be compared with the copy of one owner, each with its reasons, and those that are being compared.
///
/// The digests of a slot from which one of the two has evicted something differ anyway, so what else differs is found by comparing
/// the versions. Such slots take turns, unless they are suspected; see <doc:Replication>.
struct RepairQueue: Sendable {
    /// How many checks it takes until every slot with evictions has had its turn: ten minutes by default.
    private static let roundCount = 60

    /// Whether it is time to ask the owner whether anything differs at all.
    private(set) var isCheckDue = false
    private var waiting = [SlotSet](repeating: SlotSet(), count: RepairReason.allCases.count)
    /// The slots that were suspected when a check was sent, until a check is answered.
    private var checkedSuspicions = SlotSet()
    /// The slot with evictions whose turn it was last.
    private var lastTurn: UInt16 = 0
    private var current = (slots: SlotSet(), reason: RepairReason.repair)
    /// The slots of the current comparison whose handoff is not wanted any more.
    private(set) var cancelled = SlotSet()
    /// The slots that checks skip for now, each at most once.
    private var pauses: [ComparisonPause] = []

    private(set) subscript(reason: RepairReason) -> SlotSet {
        get { waiting[reason.rawValue] }
        _modify { yield &waiting[reason.rawValue] }
    }

    /// How many slots wait for a comparison, not counting suspicions and gaps.
    var waitingCount: Int {
        self[.handoff].count + self[.laterHandoff].count + self[.repair].count + self[.doubt].count
    }

    var count: Int { waitingCount + current.slots.count }

    /// How many slots the owner needs, or probably needs.
    var missingCount: Int {
        count - self[.doubt].count - (current.reason == .doubt ? current.slots.count : 0)
    }

    var hasGaps: Bool { !waiting.span[RepairReason.gap.rawValue].isEmpty }

    var hasSuspicions: Bool { !self[.suspicion].isEmpty || !checkedSuspicions.isEmpty }

    /// The slots whose entries the owner is yet to be sent, as far as they differ.
    var undelivered: SlotSet { self[.handoff].union(self[.laterHandoff]).union(self[.repair]) }

    /// The slots that wait to be compared for a handoff, or are being compared for one.
    var handoffs: SlotSet {
        let waiting = self[.handoff].union(self[.laterHandoff])
        return current.reason == .handoff ? waiting.union(current.slots) : waiting
    }

    /// The slots that wait for a handoff or a repair, or are being compared for any reason.
    var unfinished: SlotSet { undelivered.union(current.slots) }

    /// The slots that are being compared, or wait for a comparison other than that of a later handoff.
    var due: SlotSet { self[.handoff].union(self[.repair]).union(self[.doubt]).union(current.slots) }

    mutating func insert(_ slot: KeySlot, for reason: RepairReason) { self[reason].insert(slot) }

    mutating func insert(_ slots: SlotSet, for reason: RepairReason) { self[reason].formUnion(slots) }

    mutating func removeHandoffs(except kept: SlotSet) {
        for reason in [RepairReason.handoff, .laterHandoff] where !self[reason].isEmpty {
            self[reason] = self[reason].intersection(kept)
        }
        if current.reason == .handoff { cancelled.formUnion(current.slots.subtracting(kept)) }
    }

    mutating func takeGaps() -> SlotSet { exchange(&self[.gap], with: SlotSet()) }

    // MARK: Checks

    mutating func requestCheck() { isCheckDue = true }

    /// Returns whether the owner is to be asked now.
    mutating func takeCheck() -> Bool {
        if isCheckDue { checkedSuspicions.formUnion(exchange(&self[.suspicion], with: SlotSet())) }
        return exchange(&isCheckDue, with: false)
    }

    mutating func pause(_ pause: ComparisonPause) {
        pauses.removeAll { $0.slot == pause.slot }
        pauses.append(pause)
    }

    /// Queues the slots in which a check at `wall` found differences; `evicted` is in ascending order.
    ///
    /// - Returns: those of the `evicted` slots that are compared this time, and as of when the `differing` ones will have been compared.
    mutating func finishCheck(differing: SlotSet, evicted: [KeySlot], at wall: WallTime)
        -> (due: SlotSet, comparedAt: WallTime)
    {
        let suspected = exchange(&checkedSuspicions, with: SlotSet())
        pauses.removeAll { $0.checkCount == 0 || suspected.contains($0.slot) }
        for index in pauses.indices { pauses[index].checkCount -= 1 }
        var due = SlotSet(evicted).intersection(suspected)
        let start = evicted.firstIndex { $0.index > lastTurn } ?? 0
        for position in start..<start + (evicted.count + Self.roundCount - 1) / Self.roundCount {
            due.insert(evicted[position % evicted.count])
            lastTurn = evicted[position % evicted.count].index
        }
        let paused = SlotSet(pauses.map(\.slot))
        insert(differing.union(due).subtracting(paused), for: .repair)
        let times = pauses.filter { differing.contains($0.slot) }.map(\.comparedAt)
        return (due.subtracting(paused), times.reduce(wall, min))
    }

    // MARK: Comparisons

    /// Takes all slots of the first reason that has any.
    ///
    /// `isSending`: whether the owner has yet to get what it lacks of slots that were compared before.
    ///
    /// - Precondition: none are being compared.
    mutating func take(isSending: Bool) -> (slots: SlotSet, reason: RepairReason)? {
        precondition(current.slots.isEmpty, "an outbox compares the slots of two batches at once")
        if self[.handoff].isEmpty, !isSending {
            self[.handoff] = exchange(&self[.laterHandoff], with: SlotSet())
        }
        guard let reason = [.handoff, .repair, .doubt].first(where: { !self[$0].isEmpty }) else {
            return nil
        }
        (current, cancelled) = ((exchange(&self[reason], with: SlotSet()), reason), SlotSet())
        // A handoff asks the same questions, and sends at least as much.
        for covered in reason == .handoff ? [RepairReason.laterHandoff, .doubt] : [] {
            self[covered] = self[covered].subtracting(current.slots)
        }
        return current
    }

    mutating func finish(_ slot: KeySlot) { current.slots.remove(slot) }

    mutating func finish(_ slots: SlotSet) { current.slots = current.slots.subtracting(slots) }

    /// The owner did not answer: what is being compared waits again.
    mutating func abandon() {
        insert(exchange(&current.slots, with: SlotSet()).subtracting(cancelled), for: current.reason)
    }
}

/// What is to be sent of slots, in order.
struct Deliveries: Sendable {
    private var waiting: [SlotDelivery] = []
    private var first = 0
    /// How many entries are named.
    private(set) var entryCount = 0

    var count: Int { waiting.count - first }

    /// Copies no delivery, since thousands wait during a handoff.
    func forEachSlot(_ body: (KeySlot, _ isHandoff: Bool) -> Void) {
        for index in first..<waiting.count { body(waiting[index].slot, waiting[index].isHandoff) }
    }

    mutating func append(_ delivery: SlotDelivery) {
        waiting.append(delivery)
        entryCount += delivery.selection.count
    }

    mutating func removeHandoffs(except kept: SlotSet) {
        let rest = waiting[first...].filter { !$0.isHandoff || kept.contains($0.slot) }
        self = Deliveries()
        for delivery in rest { append(delivery) }
    }

    mutating func popFirst() -> SlotDelivery? {
        guard first < waiting.count else { return nil }
        let delivery = waiting[first]
        first += 1
        entryCount -= delivery.selection.count
        if first * 2 > waiting.count {
            waiting.removeFirst(first)
            first = 0
        }
        return delivery
    }
}
