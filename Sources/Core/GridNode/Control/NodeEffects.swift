package import GridIdentity
package import GridLink
package import GridMembership
package import GridReplication

/// What a ``Node`` wants from its driver: a buffer that the driver owns and reuses.
package struct NodeEffects: LinkEffects, Sendable {
    /// What to do with connections, in order.
    package var links: [LinkEffect] = []
    /// How the view of the cluster changed: for logs and for the application.
    package var changes: [MemberChange] = []
    /// Grows whenever the view differs, also in ways that nobody has to be told of; see ``Node/viewRevision``.
    package var viewRevision: UInt64 = 0
    /// Whether ``Node/members`` has lost some that an operator has forgotten.
    package var hasForgottenMembers = false
    /// The host names of seeds to look up; report each with ``Node/found(_:at:now:into:)``.
    package var lookUps: [NodeAddress] = []
    /// The ownership that was published; every data plane must be told.
    package var ownership: Ownership?
    /// The slots whose entries were removed here, because others own them and have them: for observers.
    package var forgottenSlots = SlotSet()
    /// The slots whose old entries were removed here, because they could not be handed off for too long: for observers.
    package var overdueSlots = SlotSet()
    /// What this node could not hand off before it left.
    package var unfinishedHandoffs: [UnfinishedHandoff] = []
    /// The outboxes that have something to send; their flushers must be told, after the ownership.
    package var wokenOutboxes: [Outbox] = []

    package init() {}

    /// Forgets everything, keeping the memory.
    package mutating func removeAll() {
        // Most events have few effects, and even emptying an empty array has a cost.
        if !links.isEmpty { links.removeAll(keepingCapacity: true) }
        if !changes.isEmpty { changes.removeAll(keepingCapacity: true) }
        if !lookUps.isEmpty { lookUps.removeAll(keepingCapacity: true) }
        ownership = nil
        hasForgottenMembers = false
        if !forgottenSlots.isEmpty { forgottenSlots = SlotSet() }
        if !overdueSlots.isEmpty { overdueSlots = SlotSet() }
        if !unfinishedHandoffs.isEmpty { unfinishedHandoffs.removeAll() }
        if !wokenOutboxes.isEmpty { wokenOutboxes.removeAll(keepingCapacity: true) }
    }
}
