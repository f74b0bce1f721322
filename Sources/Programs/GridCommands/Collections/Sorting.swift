import GridCollections
import GridIdentity
import GridReplication
import GridStore

/// `SORT key [BY pattern] [LIMIT offset count] [GET pattern]… [ASC | DESC] [ALPHA] [STORE key]`.
struct Sorting: Sendable {
    static let specifications: [CommandSpecification] = [
        .init(
            "sort", arity: -2, [.writes, .needsMemory, .hasMovingKeys], topics, keys: .ofSorting,
            sort(stores: true)
        ),
        .init("sort_ro", arity: -2, [.readsOnly, .hasMovingKeys], topics, keys: .one, sort(stores: false)),
    ]

    private static var topics: CommandTopics { [.set, .sortedSet, .list, .dangerous] }
    private static var star: UInt8 { UInt8(ascii: "*") }

    private let key: [UInt8]
    private var weights: [UInt8]?
    private var outputs: [[UInt8]] = []
    private var target: [UInt8]?
    private var (offset, count) = (0, Int.max)
    private var (isDescending, isAlphabetic, keepsOrder) = (false, false, false)

    /// Which argument is the key of the last `STORE`.
    static func targetIndex(in request: RESPRequest) -> Int? {
        var (index, target) = (2, Int?.none)
        while index + 1 < request.count {
            if request.isKeyword("STORE", at: index) { target = index + 1 }
            let hasArgument =
                target == index + 1 || request.isKeyword("BY", at: index)
                || request.isKeyword("GET", at: index)
            index += hasArgument ? 2 : 1
        }
        return target
    }

    private static func sort(stores: Bool) -> CommandHandler {
        { request, _ throws(CommandError) in
            let sorting = try Sorting(request, mayStore: stores)
            return .runOptimistically(
                OptimisticTransaction(of: [sorting.key] + (sorting.target.map { [$0] } ?? [])) {
                    workspace, client throws(CommandError) in try sorting.carryOut(&workspace, &client)
                })
        }
    }

    private init(_ request: RESPRequest, mayStore: Bool)
        throws(CommandError)
    {
        key = request.bytes(at: 1)
        var index = 2
        while index < request.count {
            let left = request.count - index - 1
            if request.isKeyword("ASC", at: index) || request.isKeyword("DESC", at: index) {
                isDescending = request.isKeyword("DESC", at: index)
            } else if request.isKeyword("ALPHA", at: index) {
                isAlphabetic = true
            } else if request.isKeyword("LIMIT", at: index), left >= 2 {
                offset = Int(max(0, try request.number(at: index + 1)))
                count = Int(try request.number(at: index + 2))
                index += 2
            } else if left >= 1 {
                try read(
                    request.bytes(at: index + 1), after: index, in: request, mayStore: mayStore)
                index += 1
            } else {
                throw .syntax
            }
            index += 1
        }
    }

    private mutating func read(
        _ argument: [UInt8], after index: Int, in request: RESPRequest, mayStore: Bool
    ) throws(CommandError) {
        if request.isKeyword("BY", at: index) {
            if argument.contains(Self.star) { weights = argument } else { keepsOrder = true }
        } else if request.isKeyword("GET", at: index) {
            outputs.append(argument)
        } else if request.isKeyword("STORE", at: index), mayStore {
            target = argument
        } else {
            throw .syntax
        }
    }

    private func carryOut(_ workspace: inout Workspace, _ client: inout ClientState) throws(CommandError) {
        let (values, isMissing) = try values(&workspace, client)
        if let target {
            var filling = CollectionOperation(.push, of: .list)
            for value in values { filling.append(value.span) }
            return try workspace.replace(target, by: filling, for: &client)
        }
        client.reply.beginArray(count: values.count)
        for (value, isMissing) in zip(values, isMissing) {
            if isMissing { client.reply.writeNull() } else { client.reply.writeBulk(value.span) }
        }
    }

    /// What is returned or stored; a value that is missing is empty.
    private func values(_ workspace: inout Workspace, _ client: borrowing ClientState) throws(CommandError)
        -> (PackedItems, isMissing: [Bool])
    {
        var (values, isMissing) = (PackedItems(), [Bool]())
        guard let entry = try workspace.require(client.read(key)).entry else { return (values, isMissing) }
        guard let kind = entry.kind, kind != .hash else { throw .wrongType }
        let listing =
            kind == .set
            ? CollectionOperation(.list, of: .set) : CollectionOperation(.range, of: kind, second: -1)
        let elements = PackedItems(try workspace.operate(listing, on: key, for: client))
        var order = try ascendingOrder(of: elements, in: kind, &workspace, client)
        if isDescending { order.reverse() }
        let patterns = outputs.isEmpty ? [[UInt8(ascii: "#")]] : outputs
        for position in order.dropFirst(offset).prefix(count < 0 ? .max : count) {
            for pattern in patterns {
                let found = try value(of: Array(elements[position]), by: pattern, &workspace, client)
                let bytes = found ?? []
                values.append(bytes.span)
                isMissing.append(found == nil)
                try Self.checkSize(of: values, for: client)
            }
        }
        return (values, isMissing)
    }

    private func ascendingOrder(
        of elements: PackedItems, in kind: CollectionKind, _ workspace: inout Workspace,
        _ client: borrowing ClientState
    ) throws(CommandError) -> [Int] {
        guard !keepsOrder else {
            // A set has no order of its own.
            guard kind == .set else { return Array(elements.indices) }
            return elements.indices.sorted { elements[$0].lexicographicallyPrecedes(elements[$1]) }
        }
        var (numbers, texts) = ([Double](), PackedItems())
        for element in elements {
            var weight = Array(element)
            if let weights { weight = try value(of: weight, by: weights, &workspace, client) ?? [] }
            guard let number = isAlphabetic || weight.isEmpty ? 0 : Score(spelledIn: weight.span)?.number
            else {
                throw CommandError("ERR One or more scores can't be converted into double")
            }
            if isAlphabetic { texts.append(weight.span) } else { numbers.append(number) }
            try Self.checkSize(of: texts, for: client)
        }
        return elements.indices.sorted {
            if isAlphabetic, texts[$0] != texts[$1] { return texts[$0].lexicographicallyPrecedes(texts[$1]) }
            if !isAlphabetic, numbers[$0] != numbers[$1] { return numbers[$0] < numbers[$1] }
            return elements[$0].lexicographicallyPrecedes(elements[$1])
        }
    }

    /// Any number of elements may name the same large value.
    private static func checkSize(of values: PackedItems, for client: borrowing ClientState)
        throws(CommandError)
    {
        let maximum = client.configuration.maximumReplyByteCount
        guard values.byteCount > maximum else { return }
        throw CommandError(.valueTooLarge(byteCount: values.byteCount, maximum: maximum), isUpdate: false)
    }

    /// Resolves a `BY` or `GET` pattern: `#` is the element, which otherwise replaces the first `*` in a key or in `key->field`.
    private func value(
        of element: [UInt8], by pattern: [UInt8], _ workspace: inout Workspace,
        _ client: borrowing ClientState
    )
        throws(CommandError) -> [UInt8]?
    {
        guard let star = pattern.firstIndex(of: Self.star) else {
            return pattern == [UInt8(ascii: "#")] ? element : nil
        }
        let arrow = pattern.indices.dropFirst(star + 1).dropLast(2).first {
            pattern[$0] == UInt8(ascii: "-") && pattern[$0 + 1] == UInt8(ascii: ">")
        }
        let given = Array(pattern[..<star]) + element + pattern[(star + 1)..<(arrow ?? pattern.count)]
        guard !given.isEmpty else { return nil }
        let name = try client.name(ofFurtherKey: given)
        guard let entry = try workspace.require(client.read(name)).entry else { return nil }
        guard let arrow else { return entry.kind == nil ? entry.value : nil }
        guard entry.kind == .hash else { return nil }
        let lookUp = CollectionOperation(.get, of: .hash).appending(Array(pattern[(arrow + 2)...]))
        return try workspace.operate(lookUp, on: name, for: client).copiedItems.first
    }
}

extension ClientState {
    /// Returns the stored name of a key that a `BY` or `GET` pattern yields; throws unless the user may read the key.
    fileprivate func name(ofFurtherKey key: [UInt8]) throws(CommandError) -> [UInt8] {
        guard user?.permissions.contains(where: { $0.cover(key: key, for: .read) }) == true else {
            throw CommandError("NOPERM No permissions to access a key")
        }
        return keySpace.name(of: key)
    }
}
