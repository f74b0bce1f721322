/// A value as memcached clients see it: data, and 32 bits of flags that only the clients interpret.
///
/// Nonzero flags are stored in front of the data, after a marker. An item without flags is normally stored as just its data, so
/// memcached clients share such values with Redis clients and apps.
struct MemcachedItem: Hashable, Sendable {
    private static let mark: [UInt8] = [0xFF, 0x6D, 0x63, 0x00]

    var flags: UInt32
    var data: [UInt8]

    init(flags: UInt32, data: [UInt8]) {
        self.flags = flags
        self.data = data
    }

    /// Reads a value of the cache.
    init(_ value: [UInt8]) {
        guard value.starts(with: Self.mark), value.count >= 8 else {
            self.init(flags: 0, data: value)
            return
        }
        self.init(flags: value[4..<8].reduce(0) { $0 << 8 | UInt32($1) }, data: Array(value[8...]))
    }

    /// The item encoded as a value of the cache.
    var value: [UInt8] {
        guard flags != 0 || data.starts(with: Self.mark) else { return data }
        return Self.mark + (0..<4).map { UInt8(truncatingIfNeeded: flags >> (24 - 8 * $0)) } + data
    }

    /// Returns the item incremented or decremented by `amount`; an increment wraps around, and a decrement stops at 0.
    func adding(_ amount: UInt64, isIncrement: Bool) throws(CommandError) -> MemcachedItem {
        guard let number = UInt64(String(decoding: data, as: UTF8.self)) else { throw .itemNotNumeric }
        let sum = isIncrement ? number &+ amount : number > amount ? number - amount : 0
        return MemcachedItem(flags: flags, data: Array("\(sum)".utf8))
    }
}
