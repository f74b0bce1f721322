import GridRDB

/// A value of one of the five types in a form that commands change in place.
protocol ReplayedValue: AnyObject {
    /// An empty value.
    init()
    /// A string counts as one.
    var elementCount: Int { get }
    /// Of the string, or of all elements.
    var byteCount: Int { get }
    var content: RedisValue { get }
}

extension RedisValue {
    var replayed: any ReplayedValue {
        switch self {
        case .string(let bytes): return ReplayedString(bytes)
        case .list(let items): return ReplayedList(items)
        case .set(let members): return ReplayedSet(Set(members))
        case .sortedSet(let members): return ReplayedSortedSet(members)
        case .hash(let fields):
            let hash = ReplayedHash()
            for field in fields { hash.put(field) }
            return hash
        }
    }
}
