import GridCommandLine

/// The logged commands on the bits of strings; bit 0 is the highest of the first byte.
enum BitReplay {
    private static let maximumBitOffset = 1 << 40

    /// Returns `false` for another command.
    static func apply(_ call: LoggedCall) throws(CommandProblem) -> Bool {
        switch call.name {
        case "setbit":
            let (offset, bit) = (try call.integer(2), try call.integer(3))
            guard (0..<maximumBitOffset).contains(offset) else { throw call.invalid }
            try call.editString(growingTo: offset / 8 + 1)?.write(Int128(bit), to: offset..<offset + 1)
        case "bitfield": try editFields(call)
        case "bitop": try combine(call)
        default: return false
        }
        return true
    }

    private static func editFields(_ call: LoggedCall) throws(CommandProblem) {
        var (index, overflow) = (2, "wrap")
        while index < call.count {
            let action = try call.word(index)
            switch action {
            case "overflow": (overflow, index) = (try call.word(index + 1), index + 2)
            case "get": index += 3
            case "set", "incrby":
                try editField(call, at: index, adds: action == "incrby", overflow: overflow)
                index += 4
            default: throw call.invalid
            }
        }
    }

    /// The arguments are the action, a type such as `i5` or `u8`, an offset in bits or with `#` in fields, and a number.
    private static func editField(_ call: LoggedCall, at index: Int, adds: Bool, overflow: String)
        throws(CommandProblem)
    {
        let (type, place, number) = (
            try call.word(index + 1), try call.word(index + 2), try call.integer(index + 3)
        )
        guard let width = Int(type.dropFirst()), (1...64).contains(width),
            let position = Int(place.drop { $0 == "#" }), (0..<maximumBitOffset).contains(position)
        else { throw call.invalid }
        let (offset, isSigned) = (place.first == "#" ? position * width : position, type.first == "i")
        let (bits, size) = (offset..<offset + width, Int128(1) << width)
        guard let string = try call.editString(growingTo: (bits.upperBound + 7) / 8) else { return }
        let range = isSigned ? (-size / 2)...(size / 2 - 1) : 0...(size - 1)
        let old = string.read(bits)
        // Redis takes a negative value for an unsigned field as a large one.
        let given = isSigned ? Int128(number) : Int128(UInt(bitPattern: number))
        let new = adds ? (old > range.upperBound ? old - size : old) + Int128(number) : given
        guard range.contains(new) || overflow != "fail" else { return }
        string.write(overflow == "sat" ? min(max(new, range.lowerBound), range.upperBound) : new, to: bits)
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

extension ReplayedString {
    fileprivate func read(_ bits: Range<Int>) -> Int128 {
        var number: Int128 = 0
        for bit in bits { number = 2 * number + (bytes[bit / 8] & Self.mask(of: bit) == 0 ? 0 : 1) }
        return number
    }

    /// Writes the lowest bits of the number.
    fileprivate func write(_ number: Int128, to bits: Range<Int>) {
        for (shift, bit) in bits.reversed().enumerated() {
            bytes[bit / 8] &= ~Self.mask(of: bit)
            if !(number >> shift).isMultiple(of: 2) { bytes[bit / 8] |= Self.mask(of: bit) }
        }
    }

    private static func mask(of bit: Int) -> UInt8 { 0x80 >> UInt8(bit % 8) }
}
