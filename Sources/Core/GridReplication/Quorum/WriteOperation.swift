/// A write on its way to the owners: how many copies are still needed, and who could not be told.
///
/// The entry is sent to every owner at once. The operation is decided when enough confirmed, or when those left
/// cannot make up the number any more. Nodes are named by their index in the placement.
///
/// A *stranger* is a member that was sent the write but does not consider itself an owner. It stores the entry and passes it on.
/// That satisfies the concern `one`, but does not count towards a majority, because the real owners may not have the entry yet.
/// The stranger, or the member that replaces it, is asked again.
package struct WriteOperation: Sendable {
    /// What is known after an event.
    package enum Step: Hashable, Sendable {
        /// Wait for further confirmations.
        case wait
        /// Enough copies are held: the write can be acknowledged.
        case acknowledged
        /// Enough copies cannot be reached any more.
        case failed(Failure)
    }

    /// Why a write cannot get its copies.
    package enum Failure: Hashable, Sendable {
        /// Owners could not be reached, or have no room for the entry.
        case unreachable
        /// An owner refused the stamp.
        case clockTooFarAhead
    }

    package let concern: WriteConcern
    private let required: Int
    private var confirmedCount: Int
    private var waitingFor: [UInt16]
    private var unreachable: [UInt16] = []
    private var strangers: [UInt16] = []
    private var refusal: Failure?
    private var isDecided = false

    /// Makes a write to `owners`, this node not among them; `held` copies count already.
    package init(_ concern: WriteConcern, ownerCount: Int, held: Int, owners: [UInt16]) {
        self.concern = concern
        required = concern.requiredCopies(ownerCount: ownerCount)
        confirmedCount = held
        waitingFor = owners
    }

    /// Whether no owner is waited for any more.
    package var isComplete: Bool { isDecided && waitingFor.isEmpty }

    /// Whether the write waits for members that do not consider themselves owners.
    package var hasStrangers: Bool { !isDecided && !strangers.isEmpty }

    /// The owners that have neither confirmed nor failed.
    package var waitingNodes: [UInt16] { waitingFor }

    /// The owners that could not be reached, or have no room.
    package var unreachableNodes: [UInt16] { unreachable }

    /// How many copies are held, and whom the write still waits for: what a timeout reports.
    package var progress: (answered: Int, required: Int, silent: [UInt16]) {
        (confirmedCount, required, waitingFor + unreachable + strangers)
    }

    /// Decides the write at once if it needs no answer, or cannot get enough.
    package mutating func start() -> Step { decide() }

    /// A node answered; `isOwner` tells whether it considers itself an owner.
    package mutating func receive(
        _ receipt: ReplicationReceipt, from node: UInt16, isOwner: Bool = true
    ) -> Step {
        guard let index = waitingFor.firstIndex(of: node) else { return .wait }
        waitingFor.remove(at: index)
        switch receipt {
        // An owner that drops the write for its eviction stamp is in the state of one that has stored and then evicted it.
        case .merged, .evicted:
            if concern.demandsOwners, !isOwner { strangers.append(node) } else { confirmedCount += 1 }
        case .refusedEntries, .unreachable, .tooOld, .lacksBase: unreachable.append(node)
        case .clockTooFarAhead: refusal = .clockTooFarAhead
        }
        return decide()
    }

    /// An owner cannot be reached.
    package mutating func fail(_ node: UInt16) -> Step {
        guard let index = waitingFor.firstIndex(of: node) else { return .wait }
        waitingFor.remove(at: index)
        unreachable.append(node)
        return decide()
    }

    /// Returns the strangers, and waits for their answers again.
    package mutating func takeStrangers() -> [UInt16] {
        defer { strangers.removeAll() }
        waitingFor += strangers
        return strangers
    }

    private mutating func decide() -> Step {
        guard !isDecided else { return .wait }
        if confirmedCount >= required {
            isDecided = true
            return .acknowledged
        }
        guard confirmedCount + waitingFor.count + strangers.count < required else { return .wait }
        isDecided = true
        return .failed(refusal ?? .unreachable)
    }
}
