import GridIdentity
import GridStore
import GridVersioning

/// Something to send that is not in the ``KeyLog``.
enum OutboxItem: Hashable, Sendable {
    /// An entry that this node does not own.
    case carried(key: [UInt8], KeySlot, StoredForm, isRepetition: Bool)
    /// What the owner lacks of a slot, of which earlier batches have taken `sentCount` entries.
    case slot(SlotDelivery, from: ScanCursor, sentCount: Int)
    /// The notice that the handoff of these slots is complete.
    case complete(SlotSet)
    /// The notice that an owner may lack changes in these slots.
    case gaps(SlotSet)
}

/// What an owner lacks of one slot.
struct SlotDelivery: Hashable, Sendable {
    let slot: KeySlot
    let selection: SlotSelection
    /// Whether the owner holds all of the slot afterwards, and is to be told so.
    let isHandoff: Bool
    /// Whether the owner may hold older versions of these entries, which it would keep if they were evicted here first.
    var mayReplace = true
    /// Whether the owner is told this node's veto afterwards, as it is after a handoff.
    var hasVeto = false
    /// The page in which the entries are, if the slot is compared in pages; such a delivery completes nothing.
    var range: ScanRange?
}
