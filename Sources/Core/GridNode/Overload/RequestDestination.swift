import GridIdentity
import GridPlacement
import GridReplication
import GridStore

/// The members that a request is expected to wait for.
///
/// It only chooses the request's lane at the ``RequestGate``. A hedge, a stand-in or a replica query may involve other members.
struct RequestDestination {
    /// The member that is asked first, which may be this node; `nil` if this node's own copy is enough.
    let member: UInt16?
    /// Whether further owners have to answer too.
    let needsOwners: Bool

    @inline(__always)
    init(of action: KeyRequest.Action, in slot: KeySlot, under ownership: Ownership, readsFromPrimary: Bool) {
        var takesAnyCopy = false
        switch action {
        case .read(.owners(let level), _):
            needsOwners = level.demandsOwners
            takesAnyCopy = !needsOwners && !readsFromPrimary
        case .read: needsOwners = false
        case .update(let rule, let concern):
            needsOwners = concern.demandsOwners && !rule.isRead
            takesAnyCopy = concern == .local && rule.isBlind
        case .script(let isReadOnly, let concern): needsOwners = concern.demandsOwners && !isReadOnly
        }
        member =
            !takesAnyCopy
            ? ownership.ordering.primary(of: slot)
            : ownership.owns(slot)
                ? nil : ownership.nearerOwner(of: slot) ?? ownership.ordering.primary(of: slot)
    }

    init(of request: CacheRequest, under ownership: Ownership, readsFromPrimary: Bool) {
        let key = request.key
        // A bounded read may wait for the watermarks of other members.
        var action = request.action(reading: .whole)?.action ?? .read(.owners(.all), .whole)
        if case .transaction(let transaction, let concern) = request {
            action = .script(isReadOnly: !transaction.isUpdate, concern)
        }
        self.init(of: action, in: KeySlot(of: key.span), under: ownership, readsFromPrimary: readsFromPrimary)
    }
}
