/// Which type of collection an entry holds; the numbers are part of the protocol.
package enum CollectionKind: UInt8, Hashable, Sendable, CaseIterable {
    case hash = 1
    case set = 2
    case sortedSet = 3
    case list = 4

    /// How many elements a reply or an imported collection may have.
    package static var maximumElementCount: Int { 1_000_000 }

    /// What Redis calls it.
    package var typeName: String {
        switch self {
        case .hash: "hash"
        case .set: "set"
        case .sortedSet: "zset"
        case .list: "list"
        }
    }

    /// Whether copies that have diverged merge element by element; otherwise the last write wins.
    package var mergesElements: Bool { self != .list }
}
