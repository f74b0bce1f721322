/// What a command does with its keys, in the terms of the ACL rules `%R~` and `%W~`.
struct KeyAccess: OptionSet, Hashable, Sendable {
    let rawValue: UInt8

    static let read = KeyAccess(rawValue: 1)
    static let write = KeyAccess(rawValue: 2)
    static let all: KeyAccess = [.read, .write]

    /// Commands that write and return nothing of a value; any other that writes also needs the right to read.
    private static let blindWrites: Set<String> = [
        "append", "del", "delifeq", "expire", "expireat", "hdel", "hexpire", "hexpireat", "hmset", "hpersist",
        "hpexpire", "hpexpireat", "hset", "hsetex", "hsetnx", "linsert", "lpush", "lpushx", "lrem", "lset",
        "ltrim", "mset", "msetex", "msetnx", "persist", "pexpire", "pexpireat", "psetex", "restore",
        "restore-asking", "rpush", "rpushx", "sadd", "setex", "setnx", "setrange", "srem", "unlink", "zrem",
        "zremrangebylex", "zremrangebyrank", "zremrangebyscore",
    ]

    /// Commands that see only whether something exists or how large it is, which either right permits.
    private static let inspections: Set<String> = [
        "exists", "hexists", "hlen", "hstrlen", "llen", "memory|usage", "object|encoding", "object|freq",
        "object|idletime", "object|refcount", "scard", "sismember", "strlen", "touch", "type", "watch",
        "zcard",
    ]
}

extension KeyAccess {
    /// The access to the key at `index` of the arguments.
    ///
    /// Source: the key specifications of Valkey 9. It also permits `ZADD INCR` without the right to read, and `HGETEX` without that to write.
    init(of request: RESPRequest, at index: Int, as command: CommandSpecification) {
        func has(_ keyword: StaticString) -> Bool {
            (0..<request.count).dropFirst(2).contains { request.isKeyword(keyword, at: $0) }
        }
        switch command.name {
        case "set":
            let readsValue = (0..<request.count).dropFirst(3).contains {
                request.isKeyword("GET", at: $0) || ValueCondition(request, at: $0) != nil
            }
            self = readsValue ? .all : .write
        case "zadd": self = has("INCR") ? .all : .write
        case "bitfield": self = has("SET") || has("INCRBY") ? .all : .read
        case "copy", "sort": self = index == 1 ? .read : .write
        case "bitop": self = index == 2 ? .write : .read
        case "sdiffstore", "sinterstore", "sunionstore", "zdiffstore", "zinterstore", "zrangestore",
            "zunionstore":
            self = index == 1 ? .write : .read
        case "blmove", "brpoplpush", "lmove", "rename", "renamenx", "rpoplpush", "smove":
            self = index == 1 ? .all : .write
        case let name where Self.inspections.contains(name): self = []
        case _ where command.flags.contains(.readsOnly): self = .read
        case let name: self = Self.blindWrites.contains(name) ? .write : .all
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
