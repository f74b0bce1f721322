import GridDeterminism
import GridNode
import GridReplication
import GridStore
import GridVersioning

/// Changes the expiry of an item without changing its CAS token.
///
/// Every change gives an entry a new version, whose stamp is the token unless an ``ItemMark`` holds an earlier one. So the first touch
/// after a write stores the value again with that mark, and later ones change only the expiry.
struct ItemTouch: Sendable {
    let key: [UInt8]
    let expiry: EntryUpdate.ExpiryChange

    func begin(_ client: ClientState, then finish: @escaping ItemContinuation) -> CommandOutcome {
        let isPast = expiry.applied(to: nil).map { $0 <= client.now } ?? false
        guard !isPast else { return beginWithoutMark(client, then: finish) }
        return ItemEdit(key: key) { decide($0, after: $1, $2) }.begin(client, then: finish)
    }

    private func decide(_ entry: FoundEntry?, after replaced: FoundEntry?, _ client: ClientState)
        -> ItemEdit.Decision
    {
        guard let entry else { return .leave(.notFound) }
        var held = HeldItem(entry, for: client)
        let wanted = expiry.applied(to: entry)
        guard entry.expiry != wanted else { return .leave(.done(held)) }
        if let replaced, replaced.expiry != entry.expiry {
            // A concurrent writer has changed the expiry too. This touch counts as just before that, so touches of a hot key never starve.
            held = HeldItem(replaced, for: client)
            held.expiry = wanted
            return .leave(.done(held))
        }
        var mark = entry.itemMark
        if held.lease != .taken { mark.lease = nil }
        // Changing only the expiry would end a lease, so a leased item is stored again.
        let staysMarked = entry.parsedLabel?.mark == .item(mark) && mark.lease == nil
        guard !staysMarked, client.hasRoomForMark(on: entry) else { return .keep(expiry: expiry) }
        return .store(entry.value, expiry: expiry, mark: mark)
    }

    private func beginWithoutMark(_ client: ClientState, then finish: @escaping ItemContinuation)
        -> CommandOutcome
    {
        let update = EntryUpdate(
            key: key, condition: .ifPresent, value: .keep, expiry: expiry, reportsPrevious: true)
        return .proceed([client.change(update)]) { answers, client throws(CommandError) in
            let result = answers[0].update
            guard let entry = result.previous, let version = result.version else {
                return try finish(.notFound, &client)
            }
            let held = HeldItem(
                item: MemcachedItem(entry.value), token: version.timestamp.packed,
                expiry: expiry.applied(to: entry))
            return try finish(.done(held), &client)
        }
    }
}
