/// A folder or a bucket: objects by names such as `parts/0193…`, each of which is there whole or not at all.
///
/// Calls block their thread, and may come from several at once.
package protocol ObjectStore: Sendable, CustomStringConvertible {
    /// Creates or replaces an object, durably.
    func write(_ bytes: [UInt8], to name: String) throws(SnapshotError)

    /// The bytes of an object in `range`, or all of them; `nil` when the object does not exist.
    func read(_ name: String, in range: Range<Int>?) throws(SnapshotError) -> [UInt8]?

    /// The objects whose names begin with `folder`, which ends with a slash; in any order.
    func list(_ folder: String) throws(SnapshotError) -> [ListedObject]

    /// Removes an object, if it exists.
    func remove(_ name: String) throws(SnapshotError)
}

/// An object of a listing.
package struct ListedObject: Hashable, Sendable {
    /// The name without the folder.
    package let name: String
    package let byteCount: Int

    package init(name: String, byteCount: Int) {
        self.name = name
        self.byteCount = byteCount
    }
}
