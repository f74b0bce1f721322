import GridCommands
import GridDriver
import GridNode
import GridReplication
import GridRuntime
import GridStore
import GridVersioning

extension Administration {
    /// Starts publishing the selected keyspace notifications, and sending tracking clients invalidations for what the store removes.
    func observeKeys() {
        let keyEvents = facilities.keyEvents
        let select: @Sendable (KeyEventSelection) -> Void = { [weak node = node] selection in
            node?.trackLocalWrites(selection.contains(.added))
            keyEvents.selection = selection
        }
        select(configuration.keyEvents)
        node.replica.clients.observeKeyEvents {
            select(KeyEventSelection(rawValue: UInt16(truncatingIfNeeded: $0)))
        }
        let publisher = pubSub.keyEvents
        node.replica.observeEntries { event, name, version in
            if event == .added, keyEvents.watchesAddedKeys { publisher.awaitCurrentWrite() }
            keyEvents.note(event, ofKey: name, version)
        }
        keyEvents.observe { publisher.wake() }
        node.paceSweep { publisher.admitsExpiries() }
    }

    /// Sends the selection of keyspace notifications to all peers; `completion` runs once each has answered or failed to.
    func shareKeyEvents(
        _ selection: KeyEventSelection, on plane: PlaneDriver, _ completion: @escaping () -> Void
    ) {
        let replica = node.replica
        let setting = replica.clients.selectKeyEvents(
            UInt64(selection.rawValue), at: replica.clock.stamp(at: replica.wall))
        RollCall.ask(replica.ownership.peers, .keyEvents(setting), on: plane) { _ in completion() }
    }
}
