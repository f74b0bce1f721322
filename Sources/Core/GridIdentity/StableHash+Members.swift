package import GridDeterminism

extension StableHash {
    /// Starts a hash with the name and the epoch of each member; snapshots store such hashes.
    package init(of members: [NodeID]) {
        self.init()
        for member in members {
            combine(member.name)
            combine(member.epoch)
        }
    }
}
