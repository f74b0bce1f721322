import GridRDB
import GridStore

// Conversions between the values in `DUMP` payloads and the collections of the store.
extension RedisValue {
    /// The collection of which ``CollectionOperation/listing(of:_:)`` has this result.
    init(_ kind: CollectionKind, listed result: CollectionResult) {
        self =
            switch kind {
            case .list: .list(result.copiedItems)
            case .set: .set(result.copiedItems)
            case .hash: .hash(result.listedFields.map(Field.init))
            case .sortedSet: .sortedSet(result.listedScores.map(ScoredMember.init))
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
