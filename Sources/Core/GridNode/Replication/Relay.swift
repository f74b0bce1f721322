import GridCollections
import GridIdentity
import GridPlacement
import GridReplication
import GridStore
import GridVersioning

/// Passes entries on to their owners when the sender has a different placement.
///
/// Such a sender may not know all the owners that this node knows, so this node sends them the entries, whether or not it is an
/// owner itself. Any node passes on an entry that is new to it. An entry that it already had is passed on only by an owner, and
/// only if the sender is no owner, because the other owners may then not have it. Relaying ends, because an entry is new to each
/// node only once, and a carried entry is sent only once.
///
/// A sender with the same placement may have queued the entry under an earlier one. So a node that does not own the slot passes
/// entries on from any sender.
///
/// If this node is no owner but the sender is, the sender gets its entry back, because it may only have carried it without
/// storing it.
///
/// Entries of a handoff or repair are not passed on unless they are recent. Every member that holds a slot hands it to each new
/// owner at the pace of a handoff, and this node does the same with a slot that it does not own.
struct Relay {
    private let sender: NodeID?
    private let ownership: Ownership
    private let senderIndex: UInt16?
    private let senderOrigin: OriginTag?
    private let isAgreed: Bool

    /// Makes a relay for what a member sends whose placement has that fingerprint.
    init(from sender: NodeID?, placedBy fingerprint: UInt64, _ ownership: Ownership) {
        self.sender = sender
        self.ownership = ownership
        senderIndex = sender.flatMap(ownership.table.index)
        senderOrigin = sender.map { OriginTag(of: $0) }
        isAgreed = fingerprint == ownership.table.fingerprint
    }

    /// Whether entries of the slot may have to be passed on.
    func isNeeded(for slot: KeySlot) -> Bool {
        ownership.localIndex != nil && !(isAgreed && ownership.owns(slot))
    }

    /// Whether the sender is an owner that knows all others, and so sends them what it holds.
    func comesFromOwner(of slot: KeySlot) -> Bool {
        isAgreed && senderIndex.map { ownership.table.owns($0, slot) } == true
    }

    /// Whether the sender is in another zone and places the slots alike, so that gateways pass its changes on.
    var crossesZones: Bool {
        isAgreed && ownership.proximity.spansZones
            && senderIndex.map { !ownership.proximity.zone(of: $0).isLocal } == true
    }

    /// Whether another owner in this node's zone passes on the changes of the slot.
    func hasGateway(in slot: KeySlot) -> Bool {
        ownership.localIndex.flatMap { ownership.gateway(of: $0, in: slot) } != nil
    }

    /// The owners of which this node is the gateway, if the sender has made the change: they are sent only its version.
    func neighbors(expecting version: Version, in slot: KeySlot) -> [Outbox] {
        guard version.origin == senderOrigin else { return [] }
        return ownership.table.owners(of: slot).compactMap { owner in
            ownership.gateway(of: owner, in: slot) == ownership.localIndex
                ? ownership.outboxes[Int(owner)] : nil
        }
    }

    /// Makes this primary poll again in a slot when a member that is no owner passes on another member's change.
    ///
    /// That sender holds a copy which the next change has to reach too.
    @inline(__always)
    func noteArrival(of version: Version, in slot: KeySlot, at replica: Replica) {
        guard version.origin != senderOrigin, let senderIndex, !ownership.table.owns(senderIndex, slot),
            replica.primaryState.confirmed.contains(slot)
        else { return }
        replica.primaryState.doubt(slot, at: replica.clock.latest)
    }

    /// Puts an entry that was merged into the outboxes of the owners; returns those to be woken.
    ///
    /// If this node is no owner, it queues the entry itself, so that a placement change can redirect it to the next owner.
    func passOn(
        _ key: Span<UInt8>, _ metadata: EntryMetadata, _ stored: Span<UInt8>, isNew: Bool
    ) -> [Outbox] {
        let slot = KeySlot(of: key)
        let recipients = recipients(in: slot, isNew: isNew)
        guard !recipients.isEmpty else { return [] }
        let copy = [UInt8](copying: key)
        let form = ownership.owns(slot) ? nil : StoredForm(metadata: metadata, copying: stored)
        return recipients.filter { outbox in
            let admission =
                form.map { outbox.enqueue(copy, in: slot, carrying: $0, isRepetition: true) } ?? .full
            // The entry is in this node's store too, so the key is enough if the outbox has no room to carry it.
            let isFull = admission == .full
            return
                (isFull
                ? outbox.enqueue(key, in: slot, version: metadata.version, isRepetition: true) : admission)
                == .wakesFlusher
        }
    }

    /// Passes on a change of a large entry, which is read from the store when it is sent; returns the outboxes to be woken.
    func passOn(_ key: Span<UInt8>, _ version: Version, as delta: PriorVersion, isNew: Bool) -> [Outbox] {
        let slot = KeySlot(of: key)
        return recipients(in: slot, isNew: isNew).filter {
            $0.enqueue(key, in: slot, version: version, delta: delta, isRepetition: true) == .wakesFlusher
        }
    }

    private func recipients(in slot: KeySlot, isNew: Bool) -> [Outbox] {
        let owners = ownership.table.owners(of: slot)
        let isLocal = ownership.isLocal(owners)
        guard isNew || (isLocal && senderIndex.map(owners.contains) != true) else { return [] }
        return owners.compactMap { ownership.outboxes[Int($0)] }.filter { !(isLocal && $0.peer == sender) }
    }
}
