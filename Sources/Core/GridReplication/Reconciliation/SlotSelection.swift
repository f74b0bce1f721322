package import GridStore

/// Which entries of a slot another owner needs.
package enum SlotSelection: Hashable, Sendable {
    case everything
    /// The versions with these ``GridStore/KeyVersion/shortName``s, ascending; two versions of a slot hardly ever share
    /// one, and an entry too many does no harm.
    case versions([UInt32])

    package static let nothing = SlotSelection.versions([])

    package init(_ versions: [KeyVersion]) {
        self = .versions(versions.map(\.shortName).sorted())
    }

    /// How many entries are named; everything counts as one.
    package var count: Int {
        switch self {
        case .everything: 1
        case .versions(let names): names.count
        }
    }

    func contains(_ version: KeyVersion) -> Bool {
        guard case .versions(let names) = self else { return true }
        let wanted = version.shortName
        var range = names.indices
        while !range.isEmpty {
            let middle = range.lowerBound + range.count / 2
            if names[middle] == wanted { return true }
            range = names[middle] < wanted ? middle + 1..<range.upperBound : range.lowerBound..<middle
        }
        return false
    }
}
