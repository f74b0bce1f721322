import GridRDB

/// A value of one of the five types in a form that commands change in place.
protocol ReplayedValue: AnyObject {
    /// An empty value.
    init()
    /// The number of elements; 1 for a string.
    var elementCount: Int { get }
    /// The size of the string, or of all elements together.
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
