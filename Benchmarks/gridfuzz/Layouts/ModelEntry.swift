import GridDeterminism
import GridStore

/// What a client sees under a key, in plain arrays and dictionaries.
struct ModelEntry: Equatable {
    struct Field: Equatable {
        /// The value of a field, or the score of a member.
        var value: [UInt8]
        var expiry: UInt64?
    }

    /// `nil` for a string.
    let kind: CollectionKind?
    var expiry: WallTime?
    var string: [UInt8] = []
    var elements: [[UInt8]] = []
    var members: [[UInt8]: Field] = [:]

    init(_ kind: CollectionKind?) { self.kind = kind }

    /// The collection that ``GridStore/CollectionOperation/listing(of:_:)`` has returned.
    init(_ kind: CollectionKind, listed result: CollectionResult) {
        self.kind = kind
        switch kind {
        case .list: elements = result.copiedItems
        case .set: for member in result.copiedItems { members[member] = Field(value: []) }
        case .hash, .sortedSet:
            // The number of a sorted set's listing is its length, and does not announce expiries.
            var result = result
            if kind == .sortedSet { result.number = 0 }
            for (name, value, expiry) in result.listedFields {
                members[name] = Field(value: value, expiry: expiry)
            }
        }
    }

    var count: Int { elements.count + members.count }

    var summary: String {
        "a \(kind?.typeName ?? "string") of length \(count + string.count) until \(expiry ?? .maximum)"
    }

    /// What is left at `now`, if anything is.
    func remainder(at now: WallTime) -> ModelEntry? {
        var rest = self
        if kind == .hash { rest.members = members.filter { $0.value.expiry ?? .max > now.milliseconds } }
        return expiry ?? .maximum > now && (kind == nil || rest.count > 0) ? rest : nil
    }
}
