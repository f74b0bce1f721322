import GridCommands
import GridDriver
import GridNode
import GridPlacement
import GridReplication
import GridRuntime
import GridStore
import GridVersioning

extension Administration {
    /// From now on publishes the events of keys that are selected, and tells those who track keys what the store removes.
    func observeKeys() {
        let (keyEvents, channels) = (facilities.keyEvents, channels)
        let directory = configuration.session.isCluster ? directory : nil
        keyEvents.selection = configuration.keyEvents
        node.replica.clients.observeKeyEvents {
            keyEvents.selection = KeyEventSelection(rawValue: UInt16(truncatingIfNeeded: $0))
        }
        node.replica.observeEntries { event, name in keyEvents.note(event, ofKey: name) }
        // Not the replica itself: one weak reference makes every count of its references slow.
        keyEvents.observe { [weak keyEvents, weak node, weak directory] in
            guard let keyEvents, let node else { return }
            let (plane, replica) = (node.planes[0], node.replica)
            plane.loop.submit { [directory] in
                let ownership = replica.ownership
                // What is being handed over is new to this node only.
                let messages = keyEvents.takeMessages {
                    ownership.table.primary(of: $0) == ownership.localIndex && replica.isSettled($0)
                }
                let topology = directory?.topology
                for (slot, message) in messages {
                    // Clients of Redis Cluster subscribe at every master, so only that of the key tells them.
                    if let master = topology?.remoteMaster(of: slot) {
                        plane.publish(message, to: master)
                        continue
                    }
                    if topology == nil { plane.publish(message) }
                    channels.deliver(message)
                }
            }
        }
    }

    /// Has every member publish the events that are selected; `completion` runs when those that answer do.
    func shareKeyEvents(
        _ selection: KeyEventSelection, on plane: PlaneDriver, _ completion: @escaping () -> Void
    ) {
        let replica = node.replica
        let setting = replica.clients.selectKeyEvents(
            UInt64(selection.rawValue), at: replica.clock.stamp(at: replica.wall))
        RollCall.ask(replica.ownership.peers, .keyEvents(setting), on: plane) { _ in completion() }
    }
}
