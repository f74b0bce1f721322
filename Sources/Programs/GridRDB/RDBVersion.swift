/// A version of the format.
///
/// Redis and Valkey share 1 to 11; then Redis counts on from 12, and Valkey from 80.
struct RDBVersion: Hashable, Sendable {
    /// Redis 8.10.
    static let latestOfRedis = 15
    /// Valkey 9.0 and 9.1.
    static let latestOfValkey = 80

    let number: Int

    var isOfValkey: Bool { number >= 80 }
    var isKnown: Bool { (1...Self.latestOfRedis).contains(number) || number == Self.latestOfValkey }
    /// Whether a file of this version ends with a checksum.
    var hasChecksum: Bool { number >= 5 }
}
