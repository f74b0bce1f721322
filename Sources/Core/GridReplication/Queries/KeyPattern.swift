package import GridCollections
package import GridIdentity

/// Selects the keys of one database that match a pattern.
///
/// Members match the stored names, which encode the database as well as the key. So they get a pattern that may match too much,
/// and the node that asked filters their results.
package struct KeyPattern: Sendable {
    private static var star: UInt8 { UInt8(ascii: "*") }

    private let space: KeySpace
    private let pattern: GlobPattern?

    /// Without a `pattern` every key of `space` matches.
    package init(_ pattern: [UInt8]? = nil, in space: KeySpace) {
        self.space = space
        self.pattern = pattern.flatMap { $0 == [Self.star] ? nil : GlobPattern($0) }
    }

    /// What the names of all selected keys match; `nil` for every name.
    package var namePattern: GlobPattern? {
        guard space == .zero else { return GlobPattern(space.prefix + (pattern?.bytes ?? [Self.star])) }
        guard let pattern, let first = pattern.bytes.first,
            first == KeySpace.firstByte || "?[\\".utf8.contains(first)
        else { return pattern }
        // It may match a key whose name begins with an escape sequence.
        return GlobPattern([Self.star] + pattern.bytes)
    }

    /// The key that is kept under `name`, if it is selected.
    package func key(named name: [UInt8]) -> [UInt8]? {
        guard let key = space.key(named: name), pattern?.matches(key.span) ?? true else { return nil }
        return key
    }
}
