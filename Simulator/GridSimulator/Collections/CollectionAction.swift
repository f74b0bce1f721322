import GridDeterminism

/// What a client does with the key of a collection; members and values are numbers.
enum CollectionAction: Hashable {
    case put([Int], value: Int)
    case add(Int, amount: Int)
    case remove([Int])
    case push([Int], isAtHead: Bool)
    /// Of a hash or a set, only all elements are popped, so that chance plays no part.
    case pop(Int, isFromEnd: Bool)
    /// Keeps so many elements at the end of a list.
    case trim(Int)
    case list
    case count
    case delete(isBlind: Bool)
    /// Stores a string.
    case store
    case expire(WallTime?)

    /// More elements than any collection has.
    static let all = 100_000

    var isRead: Bool { self == .list || self == .count }

    /// Whether it replaces whatever the key holds; under faults that may happen at two owners.
    var isReplacement: Bool {
        switch self {
        case .delete, .store: true
        case .put, .add, .remove, .push, .pop, .trim, .list, .count, .expire: false
        }
    }

    var account: String {
        switch self {
        case .put(let members, let value):
            "put \(members.map { Contents.Element(member: $0) }.account)=\(value)"
        case .push(let members, _): "push \(members.map { Contents.Element(member: $0) }.account)"
        case .add, .remove, .pop, .trim, .list, .count, .delete, .store, .expire: "\(self)"
        }
    }
}
