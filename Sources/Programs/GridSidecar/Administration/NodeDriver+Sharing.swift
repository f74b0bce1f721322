import GridDriver
import GridNode
import GridReplication
import GridVersioning

extension NodeDriver {
    /// Changes settings for the whole cluster; `completion` runs once each peer has answered or failed to.
    func share(
        _ changes: [(name: StampedSetting.Name, value: UInt64)], on plane: PlaneDriver,
        _ completion: @escaping () -> Void
    ) {
        guard let (name, value) = changes.first else { return completion() }
        let setting = replica.settings.change(name, to: value, at: replica.clock.stamp(at: replica.wall))
        RollCall.ask(replica.ownership.peers, .setting(setting), on: plane) { [self] _ in
            share(Array(changes.dropFirst()), on: plane, completion)
        }
    }
}
