/// What a key of a file, or a payload, holds.
package enum RDBContent: Hashable, Sendable {
    case value(RedisValue)
    /// A string, list, set, sorted set or hash that exceeds the ``RDBLimits``; it was skipped.
    case oversized
    /// Another type, such as `stream` or `module ReJSON-RL`; it was skipped.
    case unsupported(String)
}

/// How large a value may be; the memory of a reader is proportional to these.
package struct RDBLimits: Hashable, Sendable {
    /// The maximum size of a string, or of all elements of a collection together, after decompression.
    package let maximumByteCount: Int
    package let maximumElementCount: Int

    /// Keeps no value that has a byte or an element, for a reader that only checks a file.
    package static let nothing = RDBLimits(maximumByteCount: 0, maximumElementCount: 0)

    package init(maximumByteCount: Int, maximumElementCount: Int) {
        self.maximumByteCount = maximumByteCount
        self.maximumElementCount = maximumElementCount
    }

    /// How long the encoding of a value within the limits can be: an element has up to three items with ten bytes around each.
    package var maximumEncodedByteCount: Int {
        maximumElementCount == 0 ? 0 : maximumByteCount + 30 * maximumElementCount + 64
    }
}
