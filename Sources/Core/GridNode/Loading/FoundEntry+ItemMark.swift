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
