import GridCollections
import GridDeterminism
import GridReplication

/// Keeps a key alive for the later steps of a transaction, if the TTL that a step gives it has run out on the way to the primary.
///
/// A transaction happens at one instant. Otherwise `SET k 0 PX 100` would delete the key, and an `INCR k` behind it would create one
/// that never expires. A transaction that deletes a key by an expiry in the past is sent with one step for each key.
struct LateExpiries {
    private let wall: WallTime
    /// The last step of each key; empty until an expiry is late.
    private var lastSteps = OrderedKeyMap<Int>()
    /// The expiries that the steps have asked for.
    private var requested = OrderedKeyMap<WallTime>()

    init(at wall: WallTime) { self.wall = wall }

    private var extendedExpiry: WallTime { wall + .milliseconds(1) }

    /// Returns the expiry that takes the place of `change`, which is that of the step at `index`.
    mutating func extend(
        _ change: EntryUpdate.ExpiryChange, ofStep index: Int, in transaction: SlotTransaction
    ) -> EntryUpdate.ExpiryChange {
        guard let time = change.time, time <= wall else { return change }
        if lastSteps.isEmpty {
            for step in transaction.steps.indices {
                _ = lastSteps.updateValue(step, forKey: transaction.key(ofStep: step))
            }
        }
        let key = transaction.key(ofStep: index)
        guard lastSteps[key] != index else { return change }
        _ = requested.updateValue(time, forKey: key)
        return if case .at = change { .at(extendedExpiry) } else { .keepOrBegin(at: extendedExpiry) }
    }

    /// Gives an entry that a step has read the expiry that was asked for, from which the entry node computes the TTL.
    func restore(_ entry: inout FoundEntry, ofKey key: [UInt8]) {
        guard !requested.isEmpty, entry.expiry == extendedExpiry, let time = requested[key] else { return }
        entry.expiry = time
    }
}
