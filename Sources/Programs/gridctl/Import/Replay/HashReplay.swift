import GridCommandLine
import GridRDB

/// The logged commands on hashes.
enum HashReplay {
    /// Returns `false` for another command.
    static func apply(_ call: LoggedCall) throws(CommandProblem) -> Bool {
        switch call.name {
        case "hset", "hmset", "hsetnx":
            guard let hash = try call.edit(ReplayedHash.self) else { break }
            for index in try call.pairs(from: 2) {
                let field = RedisValue.Field(name: try call[index], value: try call[index + 1])
                if call.name != "hsetnx" || hash[field.name] == nil { hash.put(field) }
            }
        case "hincrby":
            guard let hash = try call.edit(ReplayedHash.self) else { break }
            let name = try call[2]
            let sum = try call.sum(hash[name]?.value, try call.integer(3))
            hash.put(.init(name: name, value: sum, expiry: hash[name]?.expiry))
        case "hdel":
            guard let hash = try call.edit(ReplayedHash.self) else { break }
            for name in call.rest(from: 2) { hash.remove(name) }
        case "hgetdel":
            let fields = try layout(of: call, from: 2, width: 1).fields
            guard let hash = try call.edit(ReplayedHash.self) else { break }
            for index in fields { hash.remove(try call[index]) }
        case "hexpire", "hpexpire", "hexpireat", "hpexpireat":
            try changeExpiries(
                call, to: try call.expiry(2, in: KeyReplay.unit(of: call.name.dropFirst())), from: 3)
        case "hpersist": try changeExpiries(call, to: nil, from: 2)
        case "hsetex": try setWithExpiry(call)
        default: return false
        }
        return true
    }

    /// The indices of the items behind `FIELDS count`, and those of the options before and after them.
    private static func layout(of call: LoggedCall, from start: Int, width: Int) throws(CommandProblem)
        -> (fields: Range<Int>, options: [Int])
    {
        guard let keyword = call.rest(from: start).firstIndex(where: { LoggedCall.word($0) == "fields" })
        else {
            throw call.invalid
        }
        let fields = try call.counted(at: keyword + 1, width: width)
        return (fields, Array(start..<keyword) + Array(fields.upperBound..<call.count))
    }

    private static func changeExpiries(_ call: LoggedCall, to expiry: UInt64?, from start: Int)
        throws(CommandProblem)
    {
        let (fields, options) = try layout(of: call, from: start, width: 1)
        let condition = options.isEmpty ? "" : try call.word(options[0])
        guard let hash = try call.edit(ReplayedHash.self) else { return }
        for index in fields {
            guard let old = hash[try call[index]],
                KeyReplay.permits(condition, old.expiry, becoming: expiry ?? .max)
            else { continue }
            hash.put(.init(name: old.name, value: old.value, expiry: expiry))
        }
    }

    /// Replays `HSETEX`, ignoring its conditions: they apply to all fields at once, and were met or it would not be in the log.
    private static func setWithExpiry(_ call: LoggedCall) throws(CommandProblem) {
        let (fields, options) = try layout(of: call, from: 2, width: 2)
        var (expiry, keepsExpiry) = (UInt64?.none, false)
        for index in options {
            let option = try call.word(index)
            if option == "keepttl" { keepsExpiry = true }
            if ["ex", "px", "exat", "pxat"].contains(option) {
                expiry = try call.expiry(index + 1, in: option)
            }
        }
        guard let hash = try call.edit(ReplayedHash.self) else { return }
        for index in stride(from: fields.lowerBound, to: fields.upperBound, by: 2) {
            let name = try call[index]
            hash.put(
                .init(
                    name: name, value: try call[index + 1], expiry: keepsExpiry ? hash[name]?.expiry : expiry)
            )
        }
    }
}

/// Keeps its fields in the order in which they were added, as a small hash of Redis does.
final class ReplayedHash: ReplayedValue {
    private var fields: [[UInt8]: (position: Int, field: RedisValue.Field)] = [:]
    private var putCount = 0
    private(set) var byteCount = 0

    var elementCount: Int { fields.count }
    var content: RedisValue { .hash(fields.values.sorted { $0.position < $1.position }.map(\.field)) }

    subscript(name: [UInt8]) -> RedisValue.Field? { fields[name]?.field }

    func put(_ field: RedisValue.Field) {
        putCount += 1
        let position = remove(field.name) ?? putCount
        fields[field.name] = (position, field)
        byteCount += field.name.count + field.value.count
    }

    /// Returns the position that the field had.
    @discardableResult
    func remove(_ name: [UInt8]) -> Int? {
        guard let old = fields.removeValue(forKey: name) else { return nil }
        byteCount -= name.count + old.field.value.count
        return old.position
    }
}
