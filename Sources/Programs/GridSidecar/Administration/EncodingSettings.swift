private import GridCollections

/// Redis's thresholds for the encodings of collections, which are accepted for the sake of setup scripts but have no effect.
final class EncodingSettings: Sendable {
    private static let standard: [String: Int] = [
        "hash-max-listpack-entries": 128, "hash-max-listpack-value": 64, "list-compress-depth": 0,
        "list-max-listpack-size": -2, "set-max-intset-entries": 512, "set-max-listpack-entries": 128,
        "set-max-listpack-value": 64, "zset-max-listpack-entries": 128, "zset-max-listpack-value": 64,
    ]

    private let values = Locked(standard)

    /// Each under its present name, and under the one that it had before Redis 7.
    var settings: [ServerSetting] {
        values.withLock { $0 }.flatMap { name, value in
            let former = name.split(separator: "-").map { $0 == "listpack" ? "ziplist" : $0 }.joined(
                separator: "-")
            return (former == name || name.hasPrefix("set") ? [name] : [name, former]).map { alias in
                ServerSetting(name: alias, number: value, in: Int(Int32.min)...Int.max) { latest in
                    self.values.withLock { $0[name] = latest }
                }
            }
        }
    }
}
