import GridCommands
import GridDriver
import GridNode
import GridPlacement
import GridRuntime
import GridStore

extension Administration {
    /// From now on publishes the events of keys that are selected, and tells those who track keys what the store removes.
    func observeKeys() {
        let (keyEvents, channels) = (facilities.keyEvents, channels)
        keyEvents.selection = configuration.keyEvents
        node.replica.observeEntries { event, name in keyEvents.note(event, ofKey: name) }
        // Not the replica itself: one weak reference makes every count of its references slow.
        keyEvents.observe { [weak keyEvents, weak node] in
            guard let keyEvents, let node else { return }
            let (plane, replica) = (node.planes[0], node.replica)
            plane.loop.submit {
                let ownership = replica.ownership
                // What is being handed over is new to this node only.
                let messages = keyEvents.takeMessages {
                    ownership.table.primary(of: $0) == ownership.localIndex && replica.isSettled($0)
                }
                for message in messages {
                    plane.publish(message)
                    channels.deliver(message)
                }
            }
        }
    }
}
