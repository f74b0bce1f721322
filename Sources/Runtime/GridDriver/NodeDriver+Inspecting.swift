package import GridIdentity
import GridNode
import GridPlacement
package import GridReplication
import GridRuntime

extension NodeDriver {
    /// Reads each owner's current replica of `key`, in placement order, without repairing any.
    package func copies(of key: [UInt8]) async -> [(owner: NodeID, answer: CacheAnswer)] {
        let ownership = replica.ownership
        var copies: [(owner: NodeID, answer: CacheAnswer)] = []
        for owner in ownership.table.owners(of: KeySlot(of: key.span)) {
            let answer = await copy(of: key, at: owner, in: ownership)
            copies.append((ownership.table.members[Int(owner)].id, answer))
        }
        return copies
    }

    private func copy(of key: [UInt8], at owner: UInt16, in ownership: Ownership) async -> CacheAnswer {
        let plane = planes[0]
        return await withCheckedContinuation { continuation in
            let isTaken = plane.loop.submit {
                plane.inspect(key, at: owner, in: ownership) { continuation.resume(returning: $0) }
            }
            if !isTaken { continuation.resume(returning: .failed(.shuttingDown)) }
        }
    }
}
