package import GridIdentity
import GridPlacement
package import GridReplication
package import GridStore
import GridVersioning

extension FoundEntry {
    /// The mark that the entry has, or would need to keep its write stamp under a new version.
    package var itemMark: ItemMark {
        guard case .item(var mark) = parsedLabel?.mark else { return ItemMark(writeStamp: version.timestamp) }
        if mark.writeStamp == .zero { mark.writeStamp = version.timestamp }
        return mark
    }
}

extension Ownership {
    /// The members that would refuse an entry with an ``ItemMark``.
    package var membersWithoutItemMarks: [NodeID] {
        capabilities.indices.filter { !capabilities[$0].contains(.itemMarks) }.map { table.members[$0].id }
    }
}
