package import GridDeterminism
package import GridIdentity
package import GridVersioning

/// How complete this node's replicas are.
extension Replica {
    /// Whether this node has received every write of the slot up to `stamp`, even if it no longer holds it.
    package func isComplete(_ slot: KeySlot, upTo stamp: HybridTimestamp) -> Bool {
        completeness.covers(slot, upTo: stamp)
    }

    /// The latest possible timestamp of a write that was made more than `staleness` before `wall`, if clocks agree.
    package func latestStamp(before staleness: Duration, at wall: WallTime) -> HybridTimestamp {
        let bound = wall - max(staleness, .zero)
        return min(clock.stamp(at: wall), HybridTimestamp(wall: bound, counter: .max))
    }
}
