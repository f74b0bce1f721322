package import GridDeterminism
package import GridReplication
package import GridVersioning

/// Checks that a read with a bound on its age does not miss any write that was acknowledged before the bound.
///
/// It holds whatever happens to members, ways and clocks: who cannot prove it has to say so. Only a write that nobody holds any
/// more is excused.
package struct StalenessChecker {
    /// How many acknowledged versions of a key are remembered before those are dropped that no read can ask for any more.
    private static let rememberedCount = 64
    /// Longer than any bound that clients ask for, and than clocks differ.
    private static let longestBound = Duration.seconds(20)

    private var versions: [[Version]]

    package init(keyCount: Int) {
        versions = Array(repeating: [], count: keyCount)
    }

    package mutating func acknowledge(_ version: Version, of key: Int) {
        versions[key].append(version)
        guard versions[key].count > Self.rememberedCount, let newest = versions[key].max() else { return }
        let former = versions[key].filter { $0.timestamp.wall + Self.longestBound < newest.timestamp.wall }
        guard let floor = former.max() else { return }
        versions[key].removeAll { $0 < floor }
    }

    /// Somebody who held versions has ended: what is newer than everything that the others hold is lost.
    package mutating func loseMember(holding key: Int, leaving others: [Holding]) {
        guard let newest = others.compactMap(\.version).max() else { return versions[key].removeAll() }
        versions[key].removeAll { $0 > newest }
    }

    /// The least version that a read must answer with that begins now and wants everything from before `bound`.
    package func requiredVersion(of key: Int, before bound: WallTime) -> Version? {
        versions[key].filter { $0.timestamp.wall < bound }.max()
    }

    /// Looks at an answer; `isHeld` tells whether anybody holds the required version or a newer one.
    package func check(_ entry: FoundEntry, key: Int, required: Version, isHeld: Bool) -> String? {
        guard entry.version < required, isHeld else { return nil }
        return
            "key-\(key) was read at \(entry.version) with a staleness bound, but \(required) was "
            + "acknowledged before that bound"
    }
}
