private import GridCollections
import GridReplication
import GridStore

/// Commands on the bits of strings; bit 0 is the most significant one of the first byte.
enum BitCommands {
    static let specifications: [CommandSpecification] = [
        .init("bitcount", arity: -2, .readsOnly, .bitmap, keys: .one, keyed: count),
        .init("bitfield", arity: -2, [.writes, .needsMemory], .bitmap, keys: .one, keyed: editFields),
        .init("bitfield_ro", arity: -2, [.readsOnly, .isFast], .bitmap, keys: .one, keyed: editFields),
        .init(
            "bitop", arity: -4, [.writes, .needsMemory], .bitmap,
            keys: KeyPositions(first: 2, last: -1, step: 1),
            combine),
        .init("bitpos", arity: -3, .readsOnly, .bitmap, keys: .one, keyed: find),
        .init("getbit", arity: 3, [.readsOnly, .isFast], .bitmap, keys: .one, keyed: get),
        .init("setbit", arity: 4, [.writes, .needsMemory], .bitmap, keys: .one, keyed: set),
    ]

    // MARK: Reading

    /// `GETBIT key offset`.
    private static func get(_ request: RESPRequest, _ client: borrowing ClientState) throws(CommandError)
        -> KeyedCommand
    {
        let offset = Int64(try offset(request.integer(at: 2)))
        return .read(then: .bits(BitQuery(range: ValuePart(start: offset, end: offset), isInBits: true)))
    }

    /// `BITCOUNT key [start end [BYTE | BIT]]`.
    private static func count(_ request: RESPRequest, _ client: borrowing ClientState) throws(CommandError)
        -> KeyedCommand
    {
        guard request.count != 3 else { throw .syntax }
        return .read(then: .bits(try query(.count, request, from: 2)))
    }

    /// `BITPOS key bit [start [end [BYTE | BIT]]]`.
    private static func find(_ request: RESPRequest, _ client: borrowing ClientState) throws(CommandError)
        -> KeyedCommand
    {
        guard let bit = request.integer(at: 2) else { throw .notAnInteger }
        guard bit == 0 || bit == 1 else { throw CommandError("ERR The bit argument must be 1 or 0.") }
        let question: BitQuery.Question =
            bit == 1 ? .firstOne : request.count > 4 ? .firstZero : .firstZeroOrEnd
        var query = try query(question, request, from: 3)
        // Unlike `BITCOUNT`, Redis clamps reversed negative ends first: if both lie before the value, it searches its start.
        if query.range.start < 0, query.range.end < query.range.start {
            query.range = ValuePart(start: query.range.start, end: 0)
        }
        return .read(then: .bits(query))
    }

    private static func query(_ question: BitQuery.Question, _ request: RESPRequest, from index: Int)
        throws(CommandError) -> BitQuery
    {
        guard request.count <= index + 3 else { throw .syntax }
        // The arguments are checked in the order of Redis's `BITPOS`; `BITCOUNT` checks the end before the unit.
        guard let start = request.count > index ? request.integer(at: index) : 0 else { throw .notAnInteger }
        let end = request.count > index + 1 ? request.integer(at: index + 1) : -1
        guard end != nil || question != .count else { throw .notAnInteger }
        let hasUnit = request.count == index + 3
        let isInBits = hasUnit && request.isKeyword("BIT", at: index + 2)
        guard !hasUnit || isInBits || request.isKeyword("BYTE", at: index + 2) else { throw .syntax }
        guard let end else { throw .notAnInteger }
        return BitQuery(range: ValuePart(start: start, end: end), isInBits: isInBits, question: question)
    }

    // MARK: Editing

    /// `SETBIT key offset bit`.
    private static func set(_ request: RESPRequest, _ client: borrowing ClientState) throws(CommandError)
        -> KeyedCommand
    {
        guard var field = BitField(width: 1, isSigned: false, at: try offset(request.integer(at: 2))),
            let bit = request.integer(at: 3), bit == 0 || bit == 1
        else { throw CommandError("ERR bit is not an integer or out of range") }
        (field.operation, field.amount) = (.set, bit)
        return edit([field], client, then: .previousBit)
    }

    /// `BITFIELD key [GET type offset | SET type offset value | INCRBY type offset amount | OVERFLOW mode] …`.
    private static func editFields(_ request: RESPRequest, _ client: borrowing ClientState)
        throws(CommandError)
        -> KeyedCommand
    {
        var (fields, overflow, index) = ([BitField](), BitField.Overflow.wrap, 2)
        while index < request.count {
            let word = request.text(at: index).uppercased()
            let count = ["OVERFLOW": 2, "GET": 3, "SET": 4, "INCRBY": 4][word]
            guard let count, index + count <= request.count else { throw .syntax }
            defer { index += count }
            guard word != "OVERFLOW" else {
                let modes: [String: BitField.Overflow] = ["WRAP": .wrap, "SAT": .saturate, "FAIL": .fail]
                guard let mode = modes[request.text(at: index + 1).uppercased()] else {
                    throw CommandError("ERR Invalid OVERFLOW type specified")
                }
                overflow = mode
                continue
            }
            var field = try field(request, at: index + 1)
            if word != "GET" {
                guard let amount = request.integer(at: index + 3) else { throw .notAnInteger }
                (field.operation, field.overflow, field.amount) = (
                    word == "SET" ? .set : .add, overflow, amount
                )
            }
            fields.append(field)
        }
        guard request.isKeyword("BITFIELD", at: 0) || fields.allSatisfy({ $0.operation == .get }) else {
            throw CommandError("ERR BITFIELD_RO only supports the GET subcommand")
        }
        return edit(fields, client, then: .edited)
    }

    /// Reads a type such as `i8` and an offset; `#3` means three times the width of the type.
    private static func field(_ request: RESPRequest, at index: Int) throws(CommandError) -> BitField {
        let (type, place) = (request.span(at: index), request.span(at: index + 1))
        let isSigned = !type.isEmpty && type[0] == UInt8(ascii: "i")
        guard isSigned || !type.isEmpty && type[0] == UInt8(ascii: "u"),
            let width = Int64(decimal: type.extracting(droppingFirst: 1)),
            var field = BitField(width: UInt8(clamping: width), isSigned: isSigned, at: 0)
        else {
            throw CommandError(
                "ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is."
            )
        }
        let countsFields = !place.isEmpty && place[0] == UInt8(ascii: "#")
        let number = try offset(Int64(decimal: place.extracting(droppingFirst: countsFields ? 1 : 0)))
        field.offset = countsFields ? try offset(Int64(number) * width) : number
        return field
    }

    private static func offset(_ number: Int64?) throws(CommandError) -> UInt32 {
        guard let number, let offset = UInt32(exactly: number) else {
            throw CommandError("ERR bit offset is not an integer or out of range")
        }
        return offset
    }

    private static func edit(_ fields: [BitField], _ client: borrowing ClientState, then reply: PendingReply)
        -> KeyedCommand
    {
        .change(UpdateRule(.editBits, expiry: client.keptExpiry), to: BitEdit(fields).operand, then: reply)
    }

    // MARK: Combining

    /// `BITOP (AND | OR | XOR | NOT) target key …`: shorter values are padded with zeros.
    private static func combine(_ request: RESPRequest, _ client: inout ClientState) throws(CommandError)
        -> CommandOutcome
    {
        guard let operation = BitOperation(rawValue: request.text(at: 1).uppercased()) else { throw .syntax }
        let (target, sources) = (request.bytes(at: 2), request.bytes(from: 3))
        guard operation != .not || sources.count == 1 else {
            throw CommandError("ERR BITOP NOT must be called with a single source key.")
        }
        return OptimisticTransaction.ofOneCommand([target] + sources) { client in
            .proceed(sources.map { client.read($0) }) { answers, client throws(CommandError) in
                guard answers.allSatisfy({ $0.entry?.kind == nil }) else { throw .wrongType }
                let result = operation.combining(answers.map { $0.entry?.value ?? [] })
                let update =
                    result.isEmpty
                    ? EntryUpdate(key: target, condition: .ifPresent, value: .delete)
                    : EntryUpdate(key: target, value: .store(result), expiry: client.defaultExpiry)
                return .proceed([client.change(update)]) { _, client in
                    client.reply.writeInteger(Int64(result.count))
                    return .replied
                }
            }
        }
    }
}

private enum BitOperation: String {
    case and = "AND"
    case or = "OR"
    case xor = "XOR"
    case not = "NOT"

    func combining(_ values: [[UInt8]]) -> [UInt8] {
        let byteCount = values.map(\.count).max() ?? 0
        var result = [UInt8](repeating: self == .and || self == .not ? .max : 0, count: byteCount)
        for value in values {
            switch self {
            case .and: for index in result.indices { result[index] &= index < value.count ? value[index] : 0 }
            case .or: for index in value.indices { result[index] |= value[index] }
            case .xor, .not: for index in value.indices { result[index] ^= value[index] }
            }
        }
        return result
    }
}
