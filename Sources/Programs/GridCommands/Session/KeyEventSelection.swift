/// Which events of keys are published, and to which channels: the letters of `notify-keyspace-events`.
///
/// Source: redis.io, "Redis keyspace notifications".
package struct KeyEventSelection: OptionSet, Hashable, Sendable, LosslessStringConvertible {
    /// The letters in the order of the bits, which is also the order in which Redis prints them.
    ///
    /// The letters for streams and modules are accepted, but their events never occur.
    private static let letters = Array("g$lshzxetdnKEm")

    static let generic = Self(rawValue: 1 << 0)
    static let string = Self(rawValue: 1 << 1)
    static let list = Self(rawValue: 1 << 2)
    static let set = Self(rawValue: 1 << 3)
    static let hash = Self(rawValue: 1 << 4)
    static let sortedSet = Self(rawValue: 1 << 5)
    static let expired = Self(rawValue: 1 << 6)
    static let evicted = Self(rawValue: 1 << 7)
    package static let added = Self(rawValue: 1 << 10)
    /// `K`: publish to the `__keyspace@` channel, which is named after the key.
    static let byKey = Self(rawValue: 1 << 11)
    /// `E`: publish to the `__keyevent@` channel, which is named after the event.
    static let byEvent = Self(rawValue: 1 << 12)
    static let missed = Self(rawValue: 1 << 13)
    /// What `A` stands for.
    private static let usual = Self(rawValue: 1 << 10 - 1)

    package let rawValue: UInt16

    package init(rawValue: UInt16) { self.rawValue = rawValue }

    package init?(_ text: String) {
        self = text.contains("A") ? .usual : []
        for letter in text where letter != "A" {
            guard let bit = Self.letters.firstIndex(of: letter) else { return nil }
            insert(Self(rawValue: 1 << bit))
        }
    }

    package var description: String {
        let rest = contains(.usual) ? subtracting(.usual) : self
        let letters = Self.letters.enumerated().filter { rest.rawValue >> $0.offset & 1 == 1 }.map(\.element)
        return (contains(.usual) ? "A" : "") + String(letters)
    }
}
