private import GridDeterminism

/// Names a tag or a namespace in eight bytes; the values are part of the protocol.
///
/// Two names with one hash are invalidated together, which costs misses only.
package struct TagID: Hashable, Sendable {
    /// How long the name of a tag may be.
    package static let maximumNameByteCount = 1_024

    /// Never zero; odd for a namespace.
    package let rawValue: UInt64

    package init?(rawValue: UInt64) {
        guard rawValue != 0 else { return nil }
        self.rawValue = rawValue
    }

    package init(tag name: Span<UInt8>) { rawValue = max(Self.hash(of: name) & ~1, 2) }

    package init(namespace name: Span<UInt8>) { rawValue = Self.hash(of: name) | 1 }

    /// What is wrong with tags whose names have these lengths, in a sentence.
    package static func problem(withByteCounts byteCounts: [Int], atMost maximum: Int) -> String? {
        guard byteCounts.count <= maximum else {
            return "at most \(maximum) tags are allowed, not \(byteCounts.count)"
        }
        return byteCounts.first { !(1...maximumNameByteCount).contains($0) }.map {
            "a tag must have 1 to \(maximumNameByteCount) bytes, not \($0)"
        }
    }

    private static func hash(of name: Span<UInt8>) -> UInt64 {
        var hash = StableHash()
        hash.combine(name)
        return hash.value
    }
}
