import GridIdentity

/// The slots that wait in an outbox to be compared with the copy of its owner, and those that are being compared.
struct ComparedSlots: Sendable {
    /// The owner needs all of these: it has become one.
    var handOvers = SlotSet()
    /// The same, but another member hands them over: they are compared when that one has had time for it.
    var laterHandOvers = SlotSet()
    /// The owner may lack something of these.
    var repairs = SlotSet()
    /// The owner probably lacks nothing of these; it has to be known.
    var doubts = SlotSet()
    /// If these differ at the next check, evictions may not be the only reason.
    var urgent = SlotSet()
    /// Those that were urgent when a check began, and no check has been answered since.
    var checkedUrgent = SlotSet()
    /// Whether it is time to ask the owner whether anything differs at all.
    var isCheckDue = false
    /// The slots that are being compared.
    private var current = SlotSet()
    private var reason = Outbox.SlotBatch.Reason.repair

    var hasWaiting: Bool {
        !handOvers.isEmpty || !laterHandOvers.isEmpty || !repairs.isEmpty || !doubts.isEmpty
    }

    var isEmpty: Bool { !hasWaiting && current.isEmpty }

    var count: Int {
        handOvers.count + laterHandOvers.count + repairs.count + doubts.count + current.count
    }

    /// How many the owner needs, or probably needs.
    var missingCount: Int {
        handOvers.count + laterHandOvers.count + repairs.count + (reason == .doubt ? 0 : current.count)
    }

    /// Takes all slots of one kind, those that are handed over first.
    ///
    /// `isSending`: whether the owner has yet to get what it lacks of slots that were compared before.
    ///
    /// - Precondition: none are being compared.
    mutating func take(isSending: Bool) -> Outbox.SlotBatch? {
        precondition(current.isEmpty, "an outbox compares the slots of two batches at once")
        if handOvers.isEmpty, !isSending { swap(&handOvers, &laterHandOvers) }
        guard !handOvers.isEmpty || !repairs.isEmpty || !doubts.isEmpty else { return nil }
        reason = !handOvers.isEmpty ? .handOver : !repairs.isEmpty ? .repair : .doubt
        current = self[reason]
        self[reason] = SlotSet()
        return Outbox.SlotBatch(slots: current, reason: reason)
    }

    mutating func finish(_ slot: KeySlot) { current.remove(slot) }

    mutating func finish(_ slots: SlotSet) { current = current.subtracting(slots) }

    /// The owner did not answer: what is being compared waits again.
    mutating func abandon() {
        self[reason].formUnion(current)
        current = SlotSet()
    }

    private subscript(reason: Outbox.SlotBatch.Reason) -> SlotSet {
        get {
            switch reason {
            case .handOver: handOvers
            case .repair: repairs
            case .doubt: doubts
            }
        }
        set {
            switch reason {
            case .handOver: handOvers = newValue
            case .repair: repairs = newValue
            case .doubt: doubts = newValue
            }
        }
    }
}

/// What is to be sent of slots, in order.
struct Deliveries: Sendable {
    private var waiting: [SlotDelivery] = []
    private var first = 0
    /// How many entries are named.
    private(set) var entryCount = 0

    var count: Int { waiting.count - first }

    mutating func append(_ delivery: SlotDelivery) {
        waiting.append(delivery)
        entryCount += delivery.selection.count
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
