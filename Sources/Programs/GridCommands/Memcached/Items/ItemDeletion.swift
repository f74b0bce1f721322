import GridDeterminism
import GridNode
import GridReplication
import GridStore

/// Deletes an item, or marks it as stale.
///
/// Both end a lease on the item, and make its CAS token outdated.
struct ItemDeletion: Sendable {
    let key: [UInt8]
    /// The CAS token that the item must have.
    var token: UInt64?
    /// Whether a lease on a key without a live value counts as an item.
    var seesLeases = false
    /// If set, the item is marked as stale and gets this expiry, instead of being deleted.
    var staleExpiry: EntryUpdate.ExpiryChange?

    func begin(_ client: ClientState, then reply: @escaping ItemReply) -> CommandOutcome {
        guard token == nil, staleExpiry == nil else {
            return ItemEdit(key: key, seesLeases: seesLeases) { entry, _, client in decide(entry, client) }
                .begin(client, then: ending(with: reply))
        }
        var deletion = EntryUpdate(key: key, condition: .ifPresent, value: .delete)
        if seesLeases { deletion.labelling = .leasing }
        return .conclude([client.change(deletion)]) { answers, client in
            reply(answers[0].update.isApplied ? .done(nil) : .notFound, &client)
        }
    }

    private func decide(_ entry: FoundEntry?, _ client: ClientState) -> ItemEdit.Decision {
        guard let entry else { return .leave(.notFound) }
        if let token, token != HeldItem(entry, for: client).token { return .leave(.exists) }
        guard let staleExpiry, entry.standing(at: client.now) == .fresh, client.hasRoomForMark(on: entry)
        else {
            return .delete
        }
        return .store(entry.value, expiry: staleExpiry, mark: ItemMark(isStale: true))
    }
}
