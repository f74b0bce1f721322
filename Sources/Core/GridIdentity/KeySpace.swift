/// One of the numbered key spaces that a client can select.
///
/// Number 0 is that of the whole cluster, which apps that embed the cache share. The keys of the others are kept there, too, behind two
/// bytes with which no text begins.
package struct KeySpace: Hashable, Sendable {
    package static let count = 16
    package static let zero = KeySpace(0)

    package let number: UInt8

    private init(_ number: UInt8) { self.number = number }

    /// The key space with this number, or `nil` when there is none.
    package init?(number: Int64) {
        guard (0..<Int64(Self.count)).contains(number) else { return nil }
        self.number = UInt8(number)
    }

    /// What the names of its keys begin with.
    package var prefix: [UInt8] { number == 0 ? [] : [0xFF, number] }

    /// The name under which the cluster keeps `key`.
    package func name(of key: [UInt8]) -> [UInt8] { prefix + key }

    /// The key that is kept under `name`; `nil` when it is one of another key space.
    package func key(named name: [UInt8]) -> [UInt8]? {
        guard number == 0 else { return name.starts(with: prefix) ? Array(name.dropFirst(2)) : nil }
        let isForeign = name.count >= 2 && name[0] == 0xFF && (1..<UInt8(Self.count)).contains(name[1])
        return isForeign ? nil : name
    }

}
