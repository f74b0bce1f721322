import GridIdentity
package import GridReplication
import GridStore

extension SlotJoining {
    /// The slots that may share a request from this node.
    package init(at replica: Replica) {
        let ownership = replica.ownership
        self.init(
            by: ownership.ordering, maximumValueByteCount: replica.store.configuration.maximumValueByteCount,
            longestSpan: ownership.isSupported(.longLocks) ? .longest : .usual)
    }
}
