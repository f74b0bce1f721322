import GridIdentity
package import GridReplication
import GridStore

extension SlotJoining {
    /// The slots that may share a request from this node; `nil` while a member of an older release prevents that.
    package init?(at replica: Replica) {
        let ownership = replica.ownership
        guard ownership.isSupported(.jointTransactions) else { return nil }
        self.init(
            by: ownership.ordering, maximumValueByteCount: replica.store.configuration.maximumValueByteCount,
            longestSpan: ownership.isSupported(.longLocks) ? .longest : .usual)
    }
}
