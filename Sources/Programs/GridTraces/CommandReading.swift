/// What a command of Redis or memcached does to keys.
package struct CommandReading {
    package typealias Argument = ArraySlice<UInt8>

    /// How the arguments of a Redis command are laid out.
    private enum Form {
        case first(TraceRequest.Operation)
        case all(TraceRequest.Operation)
        /// Key, value and options.
        case set(TraceRequest.Operation)
        /// Key, lifetime and value.
        case expiringSet(unit: Duration)
        case pairs(TraceRequest.Operation)
        case expire(unit: Duration, isAbsolute: Bool)
        case readThen(TraceRequest.Operation)
    }

    private static let forms: [String: Form] = {
        let groups: [(String, Form)] = [
            (
                """
                get getrange substr strlen getbit bitcount hget hmget hgetall hkeys hvals hlen hexists hstrlen hscan \
                hrandfield smembers sismember smismember scard srandmember sscan zrange zrevrange zrangebyscore \
                zrevrangebyscore zrangebylex zrevrangebylex zscore zmscore zrank zrevrank zcard zcount zscan lrange \
                lindex llen lpos
                """, .first(.read)
            ),
            (
                """
                incr decr incrby decrby incrbyfloat append setrange setbit hset hmset hsetnx hincrby hincrbyfloat hdel \
                sadd srem spop zadd zincrby zrem zremrangebyscore zremrangebyrank zremrangebylex zpopmin zpopmax lpush \
                rpush lpushx rpushx lpop rpop lset lrem ltrim linsert
                """, .first(.edit)
            ),
            ("persist", .first(.expire)), ("mget exists touch sunion sinter sdiff", .all(.read)),
            ("del unlink", .all(.delete)), ("set", .set(.write)), ("setnx", .set(.add)),
            ("setex", .expiringSet(unit: .seconds(1))), ("psetex", .expiringSet(unit: .milliseconds(1))),
            ("mset", .pairs(.write)), ("msetnx", .pairs(.add)),
            ("expire", .expire(unit: .seconds(1), isAbsolute: false)),
            ("pexpire", .expire(unit: .milliseconds(1), isAbsolute: false)),
            ("expireat", .expire(unit: .seconds(1), isAbsolute: true)),
            ("pexpireat", .expire(unit: .milliseconds(1), isAbsolute: true)),
            ("getset", .readThen(.write)), ("getdel", .readThen(.delete)), ("getex", .readThen(.expire)),
        ]
        return Dictionary(
            uniqueKeysWithValues: groups.flatMap { names, form in
                names.split(separator: " ").map { (String($0), form) }
            })
    }()

    /// Longer lifetimes are cut to this, so that sums of times fit into 64 bits.
    static let longestTimeToLive = Duration.seconds(20 * 365 * 86_400)

    private let arguments: [Argument]
    /// The time of the command since 1970.
    private let now: Duration
    /// The command's name, in lower case.
    package let name: String

    /// - Precondition: there is at least the name.
    package init(_ arguments: [Argument], at now: Duration) {
        self.arguments = arguments
        self.now = now
        name = arguments[0].lowercasedText
    }

    /// The operation that a table means by the name of a Redis command.
    static func operation(named name: String) -> TraceRequest.Operation? {
        switch forms[name] {
        case .first(let operation), .all(let operation), .set(let operation), .pairs(let operation): operation
        case .expiringSet, .readThen(.write): .write
        case .expire: .expire
        case .readThen: .read
        case nil: nil
        }
    }

    // MARK: Redis

    /// Empty for a command that is not known, has no key, or lacks arguments.
    package var redisRequests: [TraceRequest] {
        guard arguments.count > 1, let form = Self.forms[name] else { return [] }
        let key = arguments[1]
        switch form {
        case .first(let operation):
            var request = TraceRequest(operation, of: key)
            if operation == .edit {
                request.valueByteCount = max(1, arguments[2...].reduce(0) { $0 + $1.count })
            }
            return [request]
        case .all(let operation):
            return arguments[1...].map { TraceRequest(operation, of: $0) }
        case .set(let operation):
            guard arguments.count > 2 else { return [] }
            let options = arguments[3...].map(\.lowercasedText)
            let conditional: [String: TraceRequest.Operation] = [
                "nx": .add, "xx": .replace, "keepttl": .edit,
            ]
            let write = storing(
                options.lazy.compactMap { conditional[$0] }.first ?? operation, keyAt: 1, valueAt: 2)
            return (options.contains("get") ? [TraceRequest(.read, of: key)] : []) + [
                expiring(write, optionsFrom: 3)
            ]
        case .expiringSet(let unit):
            return arguments.count > 3
                ? [expiring(storing(.write, keyAt: 1, valueAt: 3), after: 2, unit)] : []
        case .pairs(let operation):
            return stride(from: 2, to: arguments.count, by: 2).map {
                storing(operation, keyAt: $0 - 1, valueAt: $0)
            }
        case .expire(let unit, let isAbsolute):
            return [expiring(TraceRequest(.expire, of: key), after: 2, unit, isAbsolute: isAbsolute)]
        case .readThen(let operation):
            let read = TraceRequest(.read, of: key)
            if operation == .delete { return [read, TraceRequest(.delete, of: key)] }
            guard arguments.count > 2 else { return [read] }
            if operation == .write { return [read, storing(.write, keyAt: 1, valueAt: 2)] }
            return [read, expiring(TraceRequest(.expire, of: key), optionsFrom: 2)]
        }
    }

    private func storing(_ operation: TraceRequest.Operation, keyAt index: Int, valueAt valueIndex: Int)
        -> TraceRequest
    {
        var request = TraceRequest(operation, of: arguments[index])
        (request.value, request.valueByteCount) = (arguments[valueIndex], arguments[valueIndex].count)
        return request
    }

    private func expiring(_ request: TraceRequest, optionsFrom start: Int) -> TraceRequest {
        for index in start..<arguments.count {
            let option = arguments[index].lowercasedText
            guard ["ex", "px", "exat", "pxat"].contains(option) else { continue }
            return expiring(
                request, after: index + 1, option.hasPrefix("p") ? .milliseconds(1) : .seconds(1),
                isAbsolute: option.hasSuffix("at"))
        }
        return request
    }

    private func expiring(
        _ request: TraceRequest, after index: Int, _ unit: Duration, isAbsolute: Bool = false
    )
        -> TraceRequest
    {
        guard index < arguments.count, let count = Int64(arguments[index].lowercasedText) else {
            return request
        }
        return expiring(request, in: unit * count - (isAbsolute ? now : .zero))
    }

    private func expiring(_ request: TraceRequest, in time: Duration) -> TraceRequest {
        guard time > .zero else { return TraceRequest(.delete, of: request.key) }
        var request = request
        request.timeToLive = min(time, Self.longestTimeToLive)
        return request
    }

    // MARK: memcached

    /// The requests of a memcached text or meta command, whose last argument is the data block if it stores a value.
    package var memcachedRequests: [TraceRequest] {
        guard arguments.count > 1 else { return [] }
        let (key, last) = (arguments[1], arguments.count - 1)
        let stores: [String: TraceRequest.Operation] = [
            "set": .write, "add": .add, "replace": .replace, "cas": .replace, "append": .edit,
            "prepend": .edit,
        ]
        let flaggedTime = arguments.dropFirst(2).dropLast(name == "ms" ? 1 : 0).first {
            $0.first == UInt8(ascii: "T")
        }
        switch name {
        case "get", "gets": return arguments[1...].map { TraceRequest(.read, of: $0) }
        case "gat", "gats":
            return arguments[2...].flatMap {
                [TraceRequest(.read, of: $0), expiring(TraceRequest(.expire, of: $0), exptime: key)]
            }
        case "mg":
            let touch = flaggedTime.map {
                [expiring(TraceRequest(.expire, of: key), exptime: $0.dropFirst())]
            }
            return [TraceRequest(.read, of: key)] + (touch ?? [])
        case "ms":
            return [
                expiring(storing(.write, keyAt: 1, valueAt: last), exptime: flaggedTime?.dropFirst() ?? [])
            ]
        case "delete", "md": return [TraceRequest(.delete, of: key)]
        case "incr", "decr", "ma": return [TraceRequest(.edit, of: key)]
        case "touch" where last >= 2: return [expiring(TraceRequest(.expire, of: key), exptime: arguments[2])]
        default:
            guard let operation = stores[name], last > 3 else { return [] }
            return [expiring(storing(operation, keyAt: 1, valueAt: last), exptime: arguments[3])]
        }
    }

    /// Applies memcached's `exptime`: zero means no expiry, and a value above 30 days is a Unix time.
    private func expiring(_ request: TraceRequest, exptime: Argument) -> TraceRequest {
        guard let seconds = Int64(exptime.lowercasedText), seconds != 0 else { return request }
        return expiring(request, in: .seconds(seconds) - (seconds > 30 * 86_400 ? now : .zero))
    }
}
