import GridStore

extension OperationHead {
    /// The letter of `notify-keyspace-events` that selects its event.
    var eventKind: KeyEventSelection {
        switch kind {
        case .hash: .hash
        case .set: .set
        case .sortedSet: .sortedSet
        case .list: .list
        }
    }

    /// Returns the Redis event name for the operation `operand`, whose result was `number`; `nil` if it has no event.
    func eventWord(of operand: [UInt8], telling number: Int64) -> String? {
        // No member was added or removed; at most their timestamps were renewed.
        if number == 0, code == .remove || code == .put && kind == .set { return nil }
        let (letter, isReversed) = (
            kind == .hash ? "h" : kind == .set ? "s" : "z", options.contains(.reversed)
        )
        switch code {
        case .put: return kind == .hash ? "hset" : "\(letter)add"
        case .add:
            return kind == .sortedSet ? "zincr" : options.contains(.isDecimal) ? "hincrbyfloat" : "hincrby"
        case .remove: return kind == .hash ? "hdel" : "\(letter)rem"
        case .draw: return "spop"
        case .range where kind == .list: return isReversed ? "rpop" : "lpop"
        case .range where !options.contains(.countsOnly): return isReversed ? "zpopmax" : "zpopmin"
        case .range:
            let hasBounds = !items(of: operand.span).isEmpty
            return "zremrangeby" + (options.contains(.byMember) ? "lex" : hasBounds ? "score" : "rank")
        case .push: return isReversed ? "lpush" : "rpush"
        case .assign: return "lset"
        case .trim: return "ltrim"
        case .removeEqual: return "lrem"
        case .insertBeside: return "linsert"
        case .expire: return options.contains(.removes) ? "hdel" : first == 0 ? "hpersist" : "hexpire"
        case .putExpiring: return options.contains(.removes) ? "hdel" : "hset"
        case .count, .expiries, .get, .list, .scan, .rank, .locate, .export, .trial, .trials, .replace,
            .apply:
            return nil
        }
    }
}
