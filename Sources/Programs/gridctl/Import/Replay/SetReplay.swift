import GridCommandLine
import GridRDB

/// The logged commands on sets.
enum SetReplay {
    /// Returns `false` for another command.
    static func apply(_ call: LoggedCall) throws(CommandProblem) -> Bool {
        switch call.name {
        case "sadd":
            guard let set = try call.edit(ReplayedSet.self) else { break }
            for member in call.rest(from: 2) { set.insert(member) }
        case "srem":
            guard let set = try call.edit(ReplayedSet.self) else { break }
            for member in call.rest(from: 2) { set.remove(member) }
        case "smove":
            let member = try call[3]
            guard try call.edit(ReplayedSet.self)?.remove(member) != false else { break }
            try call.edit(ReplayedSet.self, at: 2)?.insert(member)
        case "sunionstore", "sinterstore", "sdiffstore": try call.store(try combination(call))
        default: return false
        }
        return true
    }

    private static func combination(_ call: LoggedCall) throws(CommandProblem) -> ReplayedSet? {
        guard var members = try call.read(ReplayedSet.self, at: 2)?.members else { return nil }
        for index in 3..<call.count {
            guard let other = try call.read(ReplayedSet.self, at: index)?.members else { return nil }
            switch call.name {
            case "sunionstore": members.formUnion(other)
            case "sinterstore": members.formIntersection(other)
            default: members.subtract(other)
            }
        }
        return ReplayedSet(members)
    }
}

final class ReplayedSet: ReplayedValue {
    private(set) var members: Set<[UInt8]>
    private(set) var byteCount: Int

    init(_ members: Set<[UInt8]>) {
        self.members = members
        byteCount = members.reduce(0) { $0 + $1.count }
    }

    convenience init() { self.init([]) }

    var elementCount: Int { members.count }
    var content: RedisValue { .set(Array(members)) }

    func insert(_ member: [UInt8]) { if members.insert(member).inserted { byteCount += member.count } }

    /// Returns whether it was a member.
    @discardableResult
    func remove(_ member: [UInt8]) -> Bool {
        guard members.remove(member) != nil else { return false }
        byteCount -= member.count
        return true
    }
}
