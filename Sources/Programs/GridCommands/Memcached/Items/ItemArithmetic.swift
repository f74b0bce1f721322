import GridReplication

/// Adds to the number in an item, or takes from it.
struct ItemArithmetic: Sendable {
    let key: [UInt8]
    let amount: UInt64
    let isIncrement: Bool
    /// The CAS token that the item must have, if there is one.
    var token: UInt64?
    var expiry = EntryUpdate.ExpiryChange.keep
    /// If set, a missing item is created with this expiry and the value ``firstNumber``.
    var firstExpiry: EntryUpdate.ExpiryChange?
    var firstNumber: UInt64 = 0

    func begin(_ client: ClientState, then reply: @escaping ItemReply) -> CommandOutcome {
        ItemEdit(key: key) { entry, _, client throws(CommandError) in
            guard let entry else {
                return firstExpiry.map { .store(Array("\(firstNumber)".utf8), expiry: $0) }
                    ?? .leave(.notFound)
            }
            let held = HeldItem(entry, for: client)
            if let token, token != held.token { return .leave(.exists) }
            return .store(try held.item.adding(amount, isIncrement: isIncrement).value, expiry: expiry)
        }.begin(client, then: ending(with: reply))
    }
}
