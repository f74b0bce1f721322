import GridDocument

/// A setting's value for one key space, which is a logical database that Redis clients choose with `SELECT`.
package struct KeySpaceValue<Value: Hashable & Sendable>: Hashable, Sendable {
    /// The database number, from 0 to 15.
    package let keySpace: UInt8
    package let value: Value

    /// A number, a colon, and what `parse` takes; `expected` says what that is.
    fileprivate static func kind(
        from first: UInt8, expected: String, _ parse: @escaping @Sendable (String) -> Value?
    )
        -> ScalarKind<Self>
    {
        ScalarKind(expected: "a number from \(first) to 15 and \(expected)") { text in
            let parts = text.split(separator: ":", maxSplits: 1)
            guard parts.count == 2, let number = UInt8(parts[0]), (first...15).contains(number),
                let value = parse(String(parts[1]))
            else { return .mismatch() }
            return .value(KeySpaceValue(keySpace: number, value: value))
        }
    }
}

extension SettingKind where Value == [KeySpaceValue<Duration>] {
    /// Default TTLs per key space; zero means no expiry.
    static var keySpaceLifetimes: SettingKind {
        SettingKind(listOf: "NUMBER:DURATION", KeySpaceValue.lifetime, maximumCount: 15) {
            "\($0.keySpace):\(ScalarSpelling.duration($0.value))"
        }
    }
}

extension SettingKind where Value == [KeySpaceValue<Int>] {
    /// Memory limits of key spaces, in bytes.
    static var keySpaceLimits: SettingKind {
        SettingKind(listOf: "NUMBER:SIZE", KeySpaceValue.limit, maximumCount: 16) {
            "\($0.keySpace):\(ScalarSpelling.byteCount($0.value))"
        }
    }
}

extension KeySpaceValue<Duration> {
    fileprivate static var lifetime: ScalarKind<Self> {
        // Database 0 is excluded, because the setting `ttl` is its default TTL.
        kind(from: 1, expected: "a duration, such as '1:10m', or 0 for none") { text in
            if case .success(let duration) = ScalarParser.duration(text), duration >= .zero {
                duration
            } else {
                nil
            }
        }
    }
}

extension KeySpaceValue<Int> {
    fileprivate static var limit: ScalarKind<Self> {
        kind(from: 0, expected: "a size of 64KiB or more, such as '1:100MiB'") { text in
            if case .success(let byteCount) = ScalarParser.byteCount(text), byteCount >= 64 << 10 {
                byteCount
            } else {
                nil
            }
        }
    }
}
