import GridCommandLine
import GridRDB

/// The logged commands on strings.
enum StringReplay {
    /// Returns `false` for another command.
    static func apply(_ call: LoggedCall) throws(CommandProblem) -> Bool {
        switch call.name {
        case "set": try set(call, pairs: 1..<3, options: 3)
        case "msetex":
            let pairs = try call.counted(at: 1, width: 2)
            try set(call, pairs: pairs, options: pairs.upperBound)
        case "mset", "getset": try set(call, pairs: 1..<call.count, options: call.count)
        case "setnx", "msetnx": try set(call, pairs: 1..<call.count, options: call.count, condition: "nx")
        case "setex", "psetex":
            try call.store(ReplayedString(try call[3]))
            try call.entry(1).expiry = try call.expiry(2, in: call.name == "setex" ? "ex" : "px")
        case "append":
            let suffix = try call[2]
            try call.edit(ReplayedString.self)?.bytes += suffix
        case "setrange":
            let (offset, part) = (try call.integer(2), try call[3])
            guard (0..<1 << 40).contains(offset) else { throw call.invalid }
            try call.editString(growingTo: offset + part.count)?.bytes.replaceSubrange(
                offset..<offset + part.count, with: part)
        case "incr": try add(1, call)
        case "decr": try add(-1, call)
        case "incrby": try add(try call.integer(2), call)
        case "decrby": try add(0 &- (try call.integer(2)), call)
        // A HyperLogLog is a string whose bytes depend on the server's encoding.
        case "pfadd", "pfmerge": try call.entry(1).state = .unknown("after \(call.name.uppercased())")
        default: return false
        }
        return true
    }

    private static func set(_ call: LoggedCall, pairs: Range<Int>, options: Int, condition: String? = nil)
        throws(CommandProblem)
    {
        var (index, condition, expiry, keepsExpiry) = (options, condition, UInt64?.none, false)
        while index < call.count {
            let option = try call.word(index)
            switch option {
            case "nx", "xx": condition = option
            case "keepttl": keepsExpiry = true
            case "get": break
            case "ex", "px", "exat", "pxat":
                index += 1
                expiry = try call.expiry(index, in: option)
            // The comparison has held, or the command would not be in the log.
            case "ifeq", "ifne", "ifdeq", "ifdne": index += 1
            default: throw call.invalid
            }
            index += 1
        }
        let starts = stride(from: pairs.lowerBound, to: pairs.upperBound, by: 2)
        for start in starts where condition != nil {
            let entry = try call.entry(start)
            guard condition == "nx" ? !entry.isTaken : entry.exists else { return }
        }
        for start in starts {
            let entry = try call.entry(start)
            entry.state = .value(ReplayedString(try call[start + 1]))
            if !keepsExpiry { entry.expiry = expiry }
        }
    }

    private static func add(_ amount: Int, _ call: LoggedCall) throws(CommandProblem) {
        guard let string = try call.edit(ReplayedString.self) else { return }
        string.bytes = try call.sum(string.bytes.isEmpty ? nil : string.bytes, amount)
    }
}

final class ReplayedString: ReplayedValue {
    var bytes: [UInt8]

    init(_ bytes: [UInt8]) { self.bytes = bytes }

    convenience init() { self.init([]) }

    var elementCount: Int { 1 }
    var byteCount: Int { bytes.count }
    var content: RedisValue { .string(bytes) }
}
