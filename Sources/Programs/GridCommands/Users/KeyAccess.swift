/// What a command does with its keys, in the terms of the ACL rules `%R~` and `%W~`.
struct KeyAccess: OptionSet, Hashable, Sendable {
    let rawValue: UInt8

    static let read = KeyAccess(rawValue: 1)
    static let write = KeyAccess(rawValue: 2)
    static let all: KeyAccess = [.read, .write]

    /// Commands that write and return nothing of a value; any other that writes also needs the right to read.
    private static let blindWrites: Set<String> = [
        "append", "del", "expire", "expireat", "hdel", "hexpire", "hexpireat", "hmset", "hpersist",
        "hpexpire", "hpexpireat", "hset", "hsetex", "hsetnx", "linsert", "lpush",
        "lpushx",
        "lrem", "lset", "ltrim", "mset", "msetex", "msetnx", "persist", "pexpire", "pexpireat", "psetex",
        "restore",
        "restore-asking", "rpush", "rpushx", "sadd", "setex", "setnx", "setrange", "srem", "unlink", "zrem",
        "zremrangebylex",
        "zremrangebyrank", "zremrangebyscore",
    ]
}

extension KeyAccess {
    init(of request: RESPRequest, as command: CommandSpecification) {
        if command.flags.contains(.readsOnly) || command.name == "watch" {
            self = .read
        } else if command.name == "set" {
            let readsValue = (0..<request.count).dropFirst(3).contains {
                request.isKeyword("GET", at: $0) || ValueCondition(request, at: $0) != nil
            }
            self = readsValue ? .all : .write
        } else {
            self = Self.blindWrites.contains(command.name) ? .write : .all
        }
    }

    /// Reads what stands before the pattern of a rule: nothing, `%R`, `%W` or `%RW`.
    init?(marker: Substring) {
        switch marker.uppercased() {
        case "", "%RW", "%WR": self = .all
        case "%R": self = .read
        case "%W": self = .write
        default: return nil
        }
    }

    var marker: String { self == .all ? "" : self == .read ? "%R" : "%W" }
}
