import GridCollections
import GridDeterminism
import GridIdentity
import GridStore
import GridVersioning
import Testing

extension CollectionOperation {
    /// Tells every element, with its value or score if it has one.
    static func listing(_ kind: CollectionKind) -> CollectionOperation {
        switch kind {
        case .hash: CollectionOperation(.list, of: kind, .withValues)
        case .set: CollectionOperation(.list, of: kind)
        case .sortedSet: CollectionOperation(.range, of: kind, .withValues, second: -1)
        case .list: CollectionOperation(.range, of: kind, second: -1)
        }
    }

    /// Adds members with `number` as their value or score, or appends them to a list.
    static func adding(_ members: [[UInt8]], to kind: CollectionKind, number: Int = 0) -> CollectionOperation
    {
        var operation = CollectionOperation(kind == .list ? .push : .put, of: kind)
        for member in members {
            operation.append(member.span)
            if kind == .hash { operation = operation.appending(Array("\(number)".utf8)) }
            if kind == .sortedSet { operation.append(Score(Double(number))) }
        }
        return operation
    }

    /// Removes members, or as many elements from the beginning of a list.
    static func removing(_ members: [[UInt8]], from kind: CollectionKind) -> CollectionOperation {
        guard kind != .list else {
            return CollectionOperation(.trim, of: kind, first: Int64(members.count), second: -1)
        }
        return CollectionOperation(.remove, of: kind).appending(contentsOf: members)
    }

    /// Gives fields of a hash an expiry, or none.
    static func expiring(_ fields: [[UInt8]], at time: WallTime?) -> CollectionOperation {
        CollectionOperation(.expire, of: .hash, first: Int64(time?.milliseconds ?? 0)).appending(
            contentsOf: fields)
    }

    func appending(contentsOf items: [[UInt8]]) -> CollectionOperation {
        items.reduce(into: self) { $0.append($1.span) }
    }
}

/// Members of about 40 bytes, of which 30 make a collection large.
func members(_ numbers: some Sequence<Int>) -> [[UInt8]] {
    numbers.map { bytes("member \($0) of a collection in a test") }
}

/// A store in which a collection may have 64 KiB.
func makeStoreOfSmallCollections() -> ShardedStore {
    makeStore(memoryLimitInBytes: 320 << 10, shardCount: 1, maximumValueByteCount: 64 << 10)
}

/// The items of a listing as a table: the order of a hash or a set says nothing.
func table(_ items: [[UInt8]], of kind: CollectionKind) -> [[UInt8]: [UInt8]] {
    let width = kind == .hash || kind == .sortedSet ? 2 : 1
    var table: [[UInt8]: [UInt8]] = [:]
    for index in stride(from: 0, to: items.count, by: width) {
        let isList = kind == .list
        let old = table.updateValue(
            width == 2 ? items[index + 1] : isList ? items[index] : [],
            forKey: isList ? bytes("\(index)") : items[index])
        precondition(old == nil, "a member is listed twice")
    }
    return table
}

extension ShardedStore {
    /// Carries out an operation as a primary does; without `expiry` a live collection keeps its own.
    @discardableResult
    func operate(
        _ operation: CollectionOperation, _ key: [UInt8], _ version: Version? = nil, expiry: WallTime? = nil,
        countsAsRead: Bool = false, at now: WallTime = start
    ) throws(StoreError) -> CollectionResult {
        let operand = operation.bytes
        let report = try CollectionEntries(of: self).operate(
            forKey: key.span, fingerprint(of: key.span), at: now, operand: operand.span,
            countsAsRead: countsAsRead
        ) { head, held, isLive in
            let live = isLive ? held : nil
            if let live, live.collectionKind != head?.kind, head?.code != .replace { return nil }
            return CollectionChange(version: version, expiry: expiry ?? live?.expiry)
        }
        return report?.result ?? CollectionResult(.wrongKind)
    }

    /// The members of a collection with their values, or the indices of a list with their elements.
    func elements(_ key: [UInt8], of kind: CollectionKind, at now: WallTime = start) throws(StoreError)
        -> [[UInt8]: [UInt8]]
    {
        table(try operate(.listing(kind), key, at: now).copiedItems, of: kind)
    }

    /// The entry as it is sent to another owner.
    func sent(_ key: [UInt8], _ extent: CollectionExtent = .whole) -> SeenEntry? {
        var entry: SeenEntry?
        visitStoredEntry(forKey: key.span, in: slot(of: key), extent: extent) { metadata, stored in
            entry = SeenEntry(key: key, metadata: metadata, stored: [UInt8](copying: stored))
        }
        return entry
    }

    /// The same, but with the elements that the owner would fetch for a reference.
    func delivered(_ key: [UInt8], _ extent: CollectionExtent) -> SeenEntry? {
        sent(key, extent).flatMap {
            CollectionExtent.isReference($0.metadata, $0.stored.span) ? sent(key, .flat) : $0
        }
    }

    /// Sweeps until a round is complete.
    func sweepRound(at now: WallTime) {
        for _ in 0..<1_000 where sweep(budget: 64, at: now).didCompleteRound { return }
        Issue.record("the sweep did not end")
    }

    /// Whether a collection is in the form that is changed in place.
    func isPaged(_ key: [UInt8]) -> Bool { sent(key, .outline)?.stored.isEmpty == true }
}
