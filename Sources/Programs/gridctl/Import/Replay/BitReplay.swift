import GridCommandLine
import GridReplication
import GridStore

/// The logged commands on the bits of strings; bit 0 is the highest of the first byte.
enum BitReplay {
    private static let overflows: [String: BitField.Overflow] = [
        "wrap": .wrap, "sat": .saturate, "fail": .fail,
    ]

    /// Returns `false` for another command.
    static func apply(_ call: LoggedCall) throws(CommandProblem) -> Bool {
        switch call.name {
        case "setbit": try edit([field("u1", at: 2, .set, of: call)], by: call)
        case "bitfield": try edit(writtenFields(of: call), by: call)
        case "bitop": try combine(call)
        default: return false
        }
        return true
    }

    private static func edit(_ fields: [BitField], by call: LoggedCall) throws(CommandProblem) {
        let edit = BitEdit(fields)
        guard let string = try call.editString(growingTo: edit.writtenEnd) else { return }
        pieces(of: edit, in: string.bytes).splice(into: &string.bytes)
    }

    private static func pieces(of edit: BitEdit, in bytes: [UInt8]) -> [ValuePiece] {
        edit.apply(to: bytes.span).pieces
    }

    private static func writtenFields(of call: LoggedCall) throws(CommandProblem) -> [BitField] {
        var (index, overflow, fields) = (2, BitField.Overflow.wrap, [BitField]())
        while index < call.count {
            let action = try call.word(index)
            switch action {
            case "overflow":
                guard let named = overflows[try call.word(index + 1)] else { throw call.invalid }
                (overflow, index) = (named, index + 2)
            case "get": index += 3
            case "set", "incrby":
                var field = try field(
                    call.word(index + 1), at: index + 2, action == "set" ? .set : .add, of: call)
                field.overflow = overflow
                fields.append(field)
                index += 4
            default: throw call.invalid
            }
        }
        return fields
    }

    /// `type` is such as `i5` or `u8`; the arguments are an offset, in bits or with `#` in fields, and a number.
    private static func field(
        _ type: String, at index: Int, _ operation: BitField.Operation, of call: LoggedCall
    )
        throws(CommandProblem) -> BitField
    {
        let place = try call.word(index)
        guard let width = UInt8(type.dropFirst()), let position = UInt32(place.drop { $0 == "#" }),
            let offset = UInt32(exactly: Int(position) * (place.first == "#" ? Int(width) : 1)),
            var field = BitField(width: width, isSigned: type.first == "i", at: offset)
        else { throw call.invalid }
        (field.operation, field.amount) = (operation, Int64(try call.integer(index + 1)))
        return field
    }

    private static func combine(_ call: LoggedCall) throws(CommandProblem) {
        guard let operation = operation(named: try call.word(1)), call.count > 3 else { throw call.invalid }
        var operands: [[UInt8]] = []
        for index in 3..<call.count {
            guard let string = try call.read(ReplayedString.self, at: index) else {
                return try call.store(nil, at: 2)
            }
            operands.append(string.bytes)
        }
        let bytes = (0..<operands.reduce(0) { max($0, $1.count) }).map { index in
            operation(operands.map { index < $0.count ? $0[index] : 0 })
        }
        if bytes.isEmpty { try call.entry(2).remove() } else { try call.store(ReplayedString(bytes), at: 2) }
    }

    /// What an operation makes of one byte of each operand.
    private static func operation(named name: String) -> (([UInt8]) -> UInt8)? {
        func others(_ bytes: [UInt8]) -> UInt8 { bytes.dropFirst().reduce(0, |) }
        func exactlyOne(_ bytes: [UInt8]) -> UInt8 {
            var (once, twice): (UInt8, UInt8) = (0, 0)
            for byte in bytes { (once, twice) = (once | byte, twice | (once & byte)) }
            return once & ~twice
        }
        switch name {
        case "and": return { $0.reduce(0xFF, &) }
        case "or": return { $0.reduce(0, |) }
        case "xor": return { $0.reduce(0, ^) }
        case "not": return { ~$0[0] }
        case "diff": return { $0[0] & ~others($0) }
        case "diff1": return { ~$0[0] & others($0) }
        case "andor": return { $0[0] & others($0) }
        case "one": return exactlyOne
        default: return nil
        }
    }
}
