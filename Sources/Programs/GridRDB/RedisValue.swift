/// A value of one of the five types of Redis, whatever its encoding was.
package enum RedisValue: Hashable, Sendable {
    package struct Field: Hashable, Sendable {
        package let name: [UInt8]
        package let value: [UInt8]
        /// In milliseconds since 1970.
        package let expiry: UInt64?

        package init(name: [UInt8], value: [UInt8], expiry: UInt64? = nil) {
            (self.name, self.value, self.expiry) = (name, value, expiry)
        }
    }

    package struct ScoredMember: Hashable, Sendable {
        package let member: [UInt8]
        /// Never NaN.
        package let score: Double

        package init(member: [UInt8], score: Double) {
            (self.member, self.score) = (member, score)
        }
    }

    case string([UInt8])
    case list([[UInt8]])
    case set([[UInt8]])
    case sortedSet([ScoredMember])
    case hash([Field])

    /// The number of elements; 1 for a string.
    package var elementCount: Int {
        switch self {
        case .string: 1
        case .list(let elements), .set(let elements): elements.count
        case .sortedSet(let members): members.count
        case .hash(let fields): fields.count
        }
    }

    package var hasExpiringFields: Bool {
        if case .hash(let fields) = self { fields.contains { $0.expiry != nil } } else { false }
    }

    /// What is left at a time in milliseconds since 1970; `nil` when all fields have expired.
    package func withoutExpiredFields(at now: UInt64) -> RedisValue? {
        guard case .hash(let fields) = self, hasExpiringFields else { return self }
        let live = fields.filter { $0.expiry ?? .max > now }
        return live.isEmpty ? nil : .hash(live)
    }
}
