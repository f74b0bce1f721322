import GridReplication

// Commands about keys, whatever their values.
extension CommandTable {
    /// `DEL` and `UNLINK`: reply with the number of keys that existed.
    static func delete(_ request: RESPRequest, _ client: borrowing ClientState) -> KeyedCommand {
        .each(UpdateRule(.delete, condition: .ifPresent), then: .appliedCount)
    }

    /// `EXISTS` and `TOUCH`: a key that is named twice counts twice.
    static func countExisting(_ request: RESPRequest, _ client: borrowing ClientState) -> KeyedCommand {
        .each(nil, then: .foundCount)
    }

    static func typeOfValue(_ request: RESPRequest, _ client: borrowing ClientState) -> KeyedCommand {
        .read(then: .type)
    }
}
