package import GridDeterminism
package import GridIdentity
package import GridVersioning

/// What this node knows of its own copies.
extension Replica {
    /// Whether every write of the slot up to `stamp` is here, or was.
    package func isComplete(_ slot: KeySlot, upTo stamp: HybridTimestamp) -> Bool {
        completeness.covers(slot, upTo: stamp)
    }

    /// The latest stamp that a write can have that was made longer than `staleness` before `wall`, if clocks agree.
    package func latestStamp(before staleness: Duration, at wall: WallTime) -> HybridTimestamp {
        let bound = wall - max(staleness, .zero)
        return min(clock.stamp(at: wall), HybridTimestamp(wall: bound, counter: .max))
    }
}
