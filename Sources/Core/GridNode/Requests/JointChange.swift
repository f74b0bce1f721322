import GridIdentity
package import GridReplication
import GridStore

/// Unconditional changes of several keys, checked so that no primary applies some of them and refuses others.
package struct JointChange: Sendable {
    package let transaction: SlotTransaction

    /// Throws if a key or a value is invalid, or the changes of one slot do not fit into a message to its primary.
    ///
    /// - Precondition: there is an update.
    package init(_ updates: [EntryUpdate], at replica: Replica) throws(OperationFailure) {
        for update in updates {
            try replica.check(key: update.key)
            try replica.check(valueByteCount: update.operand.count, forKey: update.key)
        }
        transaction = SlotTransaction(steps: updates.map { .update($0) })
        let maximum = 2 * replica.store.configuration.maximumValueByteCount
        guard transaction.byteCount > maximum else { return }
        let ownership = replica.ownership
        var byteCounts = [Int](repeating: 0, count: KeySlot.count)
        for step in transaction.steps {
            let key = step.key
            let slot = KeySlot(of: key.span)
            if !ownership.isPrimary(of: slot) { byteCounts[Int(slot.index)] += step.byteCount }
        }
        if let byteCount = byteCounts.max(), byteCount > maximum {
            throw .valueTooLarge(byteCount: byteCount, maximum: maximum)
        }
    }
}
