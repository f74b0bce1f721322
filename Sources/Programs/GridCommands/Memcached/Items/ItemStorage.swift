import GridDeterminism
import GridNode
import GridReplication
import GridStore
import GridVersioning

/// Stores an item, or adds data to one.
struct ItemStorage: Sendable {
    enum Mode: Sendable {
        case set, add, replace, append, prepend
    }

    let key: [UInt8]
    let mode: Mode
    let item: MemcachedItem
    /// Not for `append` and `prepend`, which keep the flags and the expiry that are there.
    var expiry = EntryUpdate.ExpiryChange.keep
    /// The CAS token that the item must have.
    var token: UInt64?
    /// If set, `append` and `prepend` create a missing item with this expiry.
    var firstExpiry: EntryUpdate.ExpiryChange?
    /// Whether an outdated token stores the item as stale, instead of failing.
    var acceptsOutdatedToken = false

    private var isExtension: Bool { mode == .append || mode == .prepend }

    func begin(_ client: ClientState, then reply: @escaping ItemReply) -> CommandOutcome {
        guard token == nil, !isExtension else {
            return ItemEdit(key: key, seesLeases: !isExtension) { entry, _, client in decide(entry, client) }
                .begin(client, then: ending(with: reply))
        }
        let condition: EntryUpdate.Condition = mode == .set ? .always : mode == .add ? .ifAbsent : .ifPresent
        let update = EntryUpdate(key: key, condition: condition, value: .store(item.value), expiry: expiry)
        return .conclude([client.change(update)]) { answers, client in
            guard let version = answers[0].update.version else { return reply(.notStored, &client) }
            let held = HeldItem(item: item, token: version.timestamp.packed, expiry: expiry.applied(to: nil))
            reply(.done(held), &client)
        }
    }

    /// Refuses an item that is too long.
    ///
    /// The existing item under the key would now be out of date, so it is deleted.
    static func refuse(replacing key: [UInt8], _ client: ClientState) -> CommandOutcome {
        let deletion = EntryUpdate(key: key, condition: .ifPresent, value: .delete)
        return .proceed([client.change(deletion)]) { _, _ throws(CommandError) in throw .itemTooLong }
    }

    private func decide(_ entry: FoundEntry?, _ client: ClientState) -> ItemEdit.Decision {
        guard let entry else {
            guard token == nil else { return .leave(.notFound) }
            return firstExpiry.map { .store(item.value, expiry: $0) } ?? .leave(.notStored)
        }
        let held = HeldItem(entry, for: client)
        if let token, token != held.token {
            guard acceptsOutdatedToken, token < held.token, mode == .set || mode == .replace else {
                return .leave(.exists)
            }
            let lease = held.lease == .taken ? entry.parsedLabel?.mark?.heldLease : nil
            return .store(
                item.value, expiry: held.expiry.map { .at($0) } ?? .never,
                mark: ItemMark(isStale: true, lease: lease))
        }
        var extended = held.item
        switch mode {
        case .set, .replace: return .store(item.value, expiry: expiry)
        case .add: return .leave(.notStored)
        case .append: extended.data += item.data
        case .prepend: extended.data = item.data + extended.data
        }
        return .store(extended.value, expiry: .keep)
    }
}
