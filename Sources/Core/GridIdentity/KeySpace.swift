/// One of the numbered key spaces that a client can select.
///
/// Number 0 is that of the whole cluster, which apps that embed the cache share. The keys of the others are kept there, too, behind two
/// bytes with which no text begins.
///
/// What each write asks is inlinable; `gridbench sessions` shows it.
@usableFromInline
package struct KeySpace: Hashable, Sendable {
    @inlinable package static var count: Int { 16 }
    @inlinable package static var zero: KeySpace { KeySpace(0) }
    package static let all = (0..<UInt8(count)).map { KeySpace($0) }
    /// What the names of keys begin with that are not in number 0.
    @inlinable package static var firstByte: UInt8 { 0xFF }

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

    /// What the names of its keys begin with.
    package var prefix: [UInt8] { number == 0 ? [] : [Self.firstByte, number] }

    /// The name under which the cluster keeps `key`.
    package func name(of key: [UInt8]) -> [UInt8] { prefix + key }

    /// The key that is kept under `name`; `nil` when it is one of another key space.
    package func key(named name: [UInt8]) -> [UInt8]? {
        KeySpace(of: name.span) == self ? Self.key(named: name) : nil
    }

    /// The key that is kept under `name`, in whatever key space.
    package static func key(named name: [UInt8]) -> [UInt8] {
        Array(name.dropFirst(KeySpace(of: name.span).prefix.count))
    }
}
