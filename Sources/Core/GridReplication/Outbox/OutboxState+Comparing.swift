import GridIdentity
import GridVersioning

/// What is compared with the owner's copy, and what is known to have reached it.
extension OutboxState {
    var needsComparison: Bool { slots.isCheckDue || !slots.isEmpty }

    /// It is time to ask the owner whether anything differs.
    mutating func requestCheck() -> Outbox.Admission {
        slots.isCheckDue = true
        return wake()
    }

    mutating func takeCheck() -> Bool {
        defer { slots.isCheckDue = false }
        if slots.isCheckDue { slots.checkedUrgent.formUnion(exchange(&slots.urgent, with: SlotSet())) }
        return slots.isCheckDue
    }

    mutating func beginComparison() -> Outbox.SlotBatch? {
        slots.take(isSending: slotCountToSend > 0 || flights.contains(where: \.hasSlots))
    }

    mutating func finishComparison(of slot: KeySlot, isHandOver: Bool, lacking selection: SlotSelection) {
        slots.finish(slot)
        if selection != .nothing {
            deliveries.append(SlotDelivery(slot: slot, selection: selection, isHandOver: isHandOver))
        } else if isHandOver {
            complete.insert(slot)
        }
    }

    mutating func finishComparison(ofEmpty slots: SlotSet, isHandOver: Bool) {
        self.slots.finish(slots)
        if isHandOver { complete.formUnion(slots) }
    }

    mutating func abandonComparison() { slots.abandon() }

    /// What the owner has, as far as is known at `now`.
    mutating func record(at now: HybridTimestamp, _ writes: DirectWrites) -> DeliveryRecord {
        record.advance(to: now, writes, mark: mark, frontier: frontier)
        return record
    }

    /// The owner must be known to have all of these slots, as of some moment after `stamp`.
    mutating func enqueue(
        comparing slots: () -> SlotSet, since stamp: HybridTimestamp, at now: HybridTimestamp
    ) -> Outbox.Admission {
        guard record.latestComparison < stamp else { return .queued }
        record.latestComparison = now
        self.slots.doubts.formUnion(slots())
        return wake()
    }
}
