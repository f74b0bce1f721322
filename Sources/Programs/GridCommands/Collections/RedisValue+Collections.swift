import GridRDB
import GridStore

// Between the values of payloads and the collections of the store.
extension RedisValue {
    /// The collection of which ``CollectionOperation/listing(of:_:)`` has told these items.
    init(_ kind: CollectionKind, listed items: [[UInt8]], withExpiries: Bool) {
        let width = withExpiries ? 3 : 2
        let starts = stride(from: 0, through: items.count - width, by: width)
        switch kind {
        case .list: self = .list(items)
        case .set: self = .set(items)
        case .hash:
            self = .hash(
                starts.map { index in
                    let expiry =
                        withExpiries ? UInt64(String(decoding: items[index + 2], as: UTF8.self)) : nil
                    return Field(
                        name: items[index], value: items[index + 1], expiry: expiry == 0 ? nil : expiry)
                })
        case .sortedSet:
            self = .sortedSet(
                starts.map { index in
                    let score = items[index + 1]
                    return ScoredMember(member: items[index], score: Score(bytes: score.span)?.number ?? 0)
                })
        }
    }

    /// The operation that makes a key hold this collection.
    ///
    /// - Precondition: it is not a string.
    /// - Throws: an error when it has a member twice.
    func replacement() throws(CommandError) -> CollectionOperation {
        let (kind, filling) = filling
        var copy = CollectionCopy(kind)
        let result = copy.carryOut(filling.bytes, limit: .max / 256).result
        guard result.status == .done else { throw CommandError(result) }
        guard result.number == elementCount else { throw .badPayload }
        if case .hash(let fields) = self {
            for field in fields {
                guard let expiry = field.expiry else { continue }
                let change = CollectionOperation(.expire, of: .hash, first: Int64(clamping: expiry))
                _ = copy.carryOut(change.appending(field.name).bytes, limit: .max / 256)
            }
        }
        return CollectionOperation(.replace, of: kind).appending(copy.flatForm)
    }

    /// The operation that adds all elements.
    private var filling: (CollectionKind, CollectionOperation) {
        let kind: CollectionKind =
            switch self {
            case .list: .list
            case .set: .set
            case .sortedSet: .sortedSet
            case .hash: .hash
            case .string: preconditionFailure("a string is no collection")
            }
        var operation = CollectionOperation(kind == .list ? .push : .put, of: kind)
        switch self {
        case .list(let items), .set(let items):
            for item in items { operation.append(item.span) }
        case .sortedSet(let members):
            for scored in members {
                let member = scored.member
                operation.append(member.span)
                operation.append(Score(scored.score))
            }
        case .hash(let fields):
            for field in fields {
                let (name, value) = (field.name, field.value)
                operation.append(name.span)
                operation.append(value.span)
            }
        case .string: break
        }
        return (kind, operation)
    }
}
