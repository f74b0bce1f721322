/// A value as clients of memcached see it: bytes with a number that only they understand.
///
/// A number other than 0 is kept in front of the bytes, behind a mark. So what such a client stores without one is what clients of the
/// Redis protocol and apps read, and the other way round.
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

    /// The value under which the cache keeps it.
    var value: [UInt8] {
        guard flags != 0 || data.starts(with: Self.mark) else { return data }
        return Self.mark + (0..<4).map { UInt8(truncatingIfNeeded: flags >> (24 - 8 * $0)) } + data
    }

    /// The item with another number, which wraps around at the top and stops at 0.
    func adding(_ amount: UInt64, isIncrement: Bool) throws(CommandError) -> MemcachedItem {
        guard let number = UInt64(String(decoding: data, as: UTF8.self)) else { throw .itemNotNumeric }
        let sum = isIncrement ? number &+ amount : number > amount ? number - amount : 0
        return MemcachedItem(flags: flags, data: Array("\(sum)".utf8))
    }
}
