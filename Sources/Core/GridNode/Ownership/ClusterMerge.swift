import GridDeterminism
import GridIdentity

/// A node meets members that have been serving without it, as when its network comes up after it has founded a cluster.
///
/// Its slots were synced only among the members that it knew, so they have to be synced again.
enum ClusterMerge: Sendable {
    /// The node stays ready.
    case onLargerSide
    /// The node is unready until it has synced; of two equal sides, the younger one counts as the smaller.
    case onSmallerSide

    /// Returns `nil` if the `newcomers` have just started, and so bring no entries.
    ///
    /// `known` are the members that the node has served with, itself included. If it `missedSeeds`, any member may have been
    /// running apart from it. Otherwise only one that is older than the node may, because news of a join can be late.
    ///
    /// An epoch is the start of a process by its own clock. That is not ahead of `latest`, the time of the hybrid clock, so a wrong
    /// clock can only make a member look older, which costs a sync that was not needed.
    init?(
        of local: NodeID, among known: [NodeID], meeting newcomers: [NodeID], missedSeeds: Bool,
        latest: WallTime
    ) {
        let bound = missedSeeds ? latest : WallTime(milliseconds: local.epoch)
        guard let oldest = newcomers.map(\.epoch).min(),
            oldest < (bound - Rebalance.spreadingTime).milliseconds
        else { return nil }
        let isYounger = known.allSatisfy { $0.epoch > oldest }
        let isSmaller = known.count < newcomers.count || known.count == newcomers.count && isYounger
        self = isSmaller ? .onSmallerSide : .onLargerSide
    }
}
