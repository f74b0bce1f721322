/// One of the numbered key spaces (Redis databases) that a client can choose with `SELECT`.
///
/// All of them share one store, where each key has a *name*:
///
/// | Key | Name |
/// | --- | --- |
/// | of number 1 to 15 | 255, the number, the key |
/// | of number 0 that begins like such a name, after any number of escape sequences | the escape sequence, the key |
/// | any other of number 0 | the key |
///
/// So every name stands for exactly one key. Names are part of the protocol and of snapshots.
///
/// The members that every write calls are inlinable; `gridbench sessions` measures the effect.
@usableFromInline
package struct KeySpace: Hashable, Sendable {
    @inlinable package static var count: Int { 16 }
    @inlinable package static var zero: KeySpace { KeySpace(0) }
    package static let all = (0..<UInt8(count)).map { KeySpace($0) }
    /// The first byte of the name of every key outside key space 0.
    @inlinable package static var firstByte: UInt8 { 0xFF }

    /// The prefix that escapes a key of key space 0; its first two bytes make every release assign the name to that key space.
    ///
    /// The last two make its CRC-16 zero, and it has no brace; so the name has the slot that clients compute from the key. It is long,
    /// so that no key that a release up to 0.3.0 has stored begins with it by chance.
    private static let escapeSequence: [UInt8] = [0xFF, 0x00, 0x64, 0x62, 0x30, 0x3A, 0xA0, 0x1B]

    @usableFromInline package let number: UInt8

    @inlinable init(_ number: UInt8) { self.number = number }

    /// The key space with this number, or `nil` when there is none.
    package init?(number: Int64) {
        guard (0..<Int64(Self.count)).contains(number) else { return nil }
        self.number = UInt8(number)
    }

    /// The key space of the key that is kept under `name`.
    @inlinable
    package init(of name: Span<UInt8>) {
        number = name.count >= 2 && name[0] == Self.firstByte && name[1] < Self.count ? name[1] : 0
    }

    @inlinable
    package static func == (left: KeySpace, right: KeySpace) -> Bool { left.number == right.number }

    /// What the names of all its keys begin with.
    package var prefix: [UInt8] { number == 0 ? [] : [Self.firstByte, number] }

    /// Whether `key`, in key space 0, needs the escape sequence in its name.
    @inlinable @inline(__always)
    package static func escapes(_ key: Span<UInt8>) -> Bool {
        _slowPath(!key.isEmpty && key[0] == firstByte) && escapeCount(of: key) != nil
    }

    /// The name under which the cluster keeps `key`.
    package func name(of key: [UInt8]) -> [UInt8] {
        guard number == 0 else { return prefix + key }
        return Self.escapes(key.span) ? Self.escapeSequence + key : key
    }

    /// The key that is kept under `name`; `nil` when it is one of another key space.
    package func key(named name: [UInt8]) -> [UInt8]? {
        KeySpace(of: name.span) == self ? Self.key(named: name) : nil
    }

    /// The key that is kept under `name`, in whatever key space.
    package static func key(named name: [UInt8]) -> [UInt8] {
        guard let count = escapeCount(of: name.span) else { return name }
        return Array(name.dropFirst(count == 0 ? 2 : escapeSequence.count))
    }

    /// How many escape sequences `bytes` begin with; `nil` unless the prefix of a number from 1 to 15 follows them.
    @usableFromInline @inline(never)
    static func escapeCount(of bytes: Span<UInt8>) -> Int? {
        let sequence = escapeSequence
        var start = 0
        while bytes.count - start >= sequence.count,
            sequence.indices.allSatisfy({ bytes[start + $0] == sequence[$0] })
        {
            start += sequence.count
        }
        return KeySpace(of: bytes.extracting(droppingFirst: start)) == .zero ? nil : start / sequence.count
    }
}
