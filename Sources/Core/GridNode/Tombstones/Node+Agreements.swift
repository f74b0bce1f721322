import GridDeterminism
import GridIdentity
import GridLink
import GridMembership
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
import GridWire

/// What members tell each other beside who takes part: how far writes have got.
extension Node {
    /// Kinds of frames between control planes.
    enum MessageKind {
        /// The sender's clock and the summary of its lineage, then a message of the membership.
        static let membership: UInt8 = 16
        /// A ``Lineage``, and some ``MissingMembers``.
        static let lineage: UInt8 = 17
        /// To the first member: the ``HorizonAgreement/Progress`` of the sender.
        static let progress: UInt8 = 18
        /// From the first member: a placement and the stamp up to which all writes have arrived by it.
        static let horizon: UInt8 = 19
        /// The ``GridStore/FlushFences`` of the sender.
        static let fences: UInt8 = 20
    }

    /// Forgets deletions that nobody needs any more, and tells how far the writes of this node have got.
    mutating func exchangeProgress(at now: Moment, into effects: inout NodeEffects) {
        let ownership = replica.ownership
        let placement = ownership.table.fingerprint
        horizon.beginRound(among: ownership.table.members.count, at: now.instant)
        if !lineage.hasDeletions { lineage.hasDeletions = replica.store.hasHeldDeletions }
        giveUpOverdueCopies(at: now, into: &effects)
        if configuration.checkInterval != nil {
            let due = retention.review(outboxes, of: replica, at: replica.followClock(at: now))
            effects.wokenOutboxes += due.filter { $0.requestCheck() == .wakesFlusher }
        }
        let agreed = horizon.takeHeard(placedAs: placement)
        // Whoever is missing may come back with anything.
        guard let local = ownership.localIndex, replica.completeness.absentees.isEmpty,
            missing.latest(at: now.wall).isEmpty, !replica.isPlacementDue
        else { return }
        if let agreed {
            replica.store.forgetDeletions(upTo: agreed)
            retention.noteAgreement(upTo: agreed)
        }
        guard settlingEndsAt == nil, !mayHoldStrays, var progress = replica.progress(at: now.wall)
        else { return }
        // Owners compare their copies regularly only when they have them.
        progress.placedAt = max(progress.placedAt, settledAt)
        guard local != 0 else {
            if let stamp = horizon.receive(progress, from: 0, of: ownership.table.members.count) {
                horizon.hear(stamp, placedAs: placement)
            }
            return
        }
        _ = links.send(
            kind: MessageKind.progress, to: ownership.addresses[0], expectsAnswer: false, at: now.instant,
            into: &effects.links
        ) { $0.write(progress) }
    }

    /// A member tells this one, the first of the placement, how far its writes have got.
    mutating func receiveProgress(_ progress: HorizonAgreement.Progress, on link: LinkID) {
        let table = replica.ownership.table
        guard replica.ownership.localIndex == 0, progress.placement == table.fingerprint,
            let member = links.peer(of: link).flatMap(table.index(of:)),
            let stamp = horizon.receive(progress, from: Int(member), of: table.members.count)
        else { return }
        _ = links.answer(kind: MessageKind.horizon, on: link) {
            $0.write(progress.placement)
            $0.write(stamp.packed)
        }
    }
}
