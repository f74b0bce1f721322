import GridCommandLine
import GridRDB

/// The logged commands on lists.
enum ListReplay {
    /// Returns `false` for another command.
    static func apply(_ call: LoggedCall) throws(CommandProblem) -> Bool {
        switch call.name {
        case "lpush", "rpush", "lpushx", "rpushx":
            guard try call.entry(1).exists || !call.name.hasSuffix("x") else { break }
            try call.edit(ReplayedList.self)?.push(call.rest(from: 2), atHead: call.name.hasPrefix("l"))
        case "lpop", "rpop":
            let count = call.count > 2 ? try call.integer(2) : 1
            _ = try call.edit(ReplayedList.self)?.pop(count, atHead: call.name == "lpop")
        case "rpoplpush": try move(call, fromHead: false, toHead: true)
        case "lmove": try move(call, fromHead: try call.word(3) == "left", toHead: try call.word(4) == "left")
        case "lset", "linsert", "lrem", "ltrim":
            if let list = try call.edit(ReplayedList.self) { try change(list, by: call) }
        default: return false
        }
        return true
    }

    private static func move(_ call: LoggedCall, fromHead: Bool, toHead: Bool) throws(CommandProblem) {
        guard let source = try call.edit(ReplayedList.self) else { return try call.store(nil, at: 2) }
        let moved = source.pop(1, atHead: fromHead)
        if !moved.isEmpty { try call.edit(ReplayedList.self, at: 2)?.push(moved[...], atHead: toHead) }
    }

    private static func change(_ list: ReplayedList, by call: LoggedCall) throws(CommandProblem) {
        let count = list.elementCount
        switch call.name {
        case "lset":
            let index = try call.integer(2)
            guard (-count..<count).contains(index) else { throw call.invalid }
            let position = index < 0 ? index + count : index
            list.replace(position..<position + 1, with: [try call[3]])
        case "linsert":
            let (isAfter, pivot) = (try call.word(2) == "after", try call[3])
            guard let found = (0..<count).first(where: { list[$0] == pivot }) else { return }
            let position = isAfter ? found + 1 : found
            list.replace(position..<position, with: [try call[4]])
        case "lrem":
            let (number, item) = (try call.integer(2), try call[3])
            var found: [Int] = []
            for step in 0..<count {
                let position = number < 0 ? count - 1 - step : step
                if list[position] == item { found.append(position) }
                if number != 0, found.count == number.magnitude { break }
            }
            guard let first = found.min(), let last = found.max() else { return }
            list.replace(first..<last + 1, with: (first...last).map { list[$0] }.filter { $0 != item })
        default:
            let kept = try call.positions(at: 2, of: count)
            list.replace(kept.upperBound..<count, with: [])
            list.replace(0..<kept.lowerBound, with: [])
        }
    }
}

/// A list stored in an array with spare room in front, so that a push or pop at either end does not move the other elements.
final class ReplayedList: ReplayedValue {
    private var items: [[UInt8]]
    private var head = 0
    private(set) var byteCount: Int

    init(_ items: [[UInt8]]) {
        self.items = items
        byteCount = items.reduce(0) { $0 + $1.count }
    }

    convenience init() { self.init([]) }

    var elementCount: Int { items.count - head }
    var content: RedisValue { .list(Array(items[head...])) }

    subscript(position: Int) -> [UInt8] { items[head + position] }

    func push(_ new: ArraySlice<[UInt8]>, atHead: Bool) {
        let position = atHead ? 0 : elementCount
        replace(position..<position, with: atHead ? Array(new.reversed()) : Array(new))
    }

    func pop(_ count: Int, atHead: Bool) -> [[UInt8]] {
        let count = min(max(0, count), elementCount)
        let positions = atHead ? 0..<count : elementCount - count..<elementCount
        let popped = positions.map { self[$0] }
        replace(positions, with: [])
        return popped
    }

    func replace(_ positions: Range<Int>, with new: [[UInt8]]) {
        let places = head + positions.lowerBound..<head + positions.upperBound
        byteCount += new.reduce(0) { $0 + $1.count } - places.reduce(0) { $0 + items[$1].count }
        guard positions.lowerBound == 0 else { return items.replaceSubrange(places, with: new) }
        for place in places { items[place] = [] }
        head = places.upperBound
        if case let needed = elementCount + new.count, head < new.count || head > 2 * needed {
            items.replaceSubrange(0..<head, with: repeatElement([], count: needed))
            head = needed
        }
        head -= new.count
        for (offset, item) in new.enumerated() { items[head + offset] = item }
    }
}
