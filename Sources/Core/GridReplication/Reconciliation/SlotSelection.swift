package import GridStore

/// Which entries of a slot another owner needs.
package enum SlotSelection: Hashable, Sendable {
    case everything
    /// The versions with these ``GridStore/KeyVersion/shortName``s, in ascending order.
    ///
    /// Two versions of a slot hardly ever share a short name. If they do, one entry too many is selected, which does no harm.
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

    package func contains(_ version: @autoclosure () -> KeyVersion) -> Bool {
        guard case .versions(let names) = self else { return true }
        return names.containsInOrder(version().shortName)
    }
}

extension Array where Element: Comparable {
    /// Whether the elements, which ascend, include `wanted`.
    func containsInOrder(_ wanted: Element) -> Bool {
        var range = indices
        while !range.isEmpty {
            let middle = range.lowerBound + range.count / 2
            if self[middle] == wanted { return true }
            range = self[middle] < wanted ? middle + 1..<range.upperBound : range.lowerBound..<middle
        }
        return false
    }
}
