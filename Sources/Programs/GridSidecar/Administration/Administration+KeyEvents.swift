import GridCommands
import GridDriver
import GridNode
import GridReplication
import GridRuntime
import GridStore

extension Administration {
    /// Starts publishing the selected keyspace notifications, and sending tracking clients invalidations for what the store removes.
    func observeKeys() {
        let keyEvents = facilities.keyEvents
        let select: @Sendable (KeyEventSelection) -> Void = { [weak node = node] selection in
            node?.trackLocalWrites(selection.contains(.added))
            keyEvents.selection = selection
        }
        select(configuration.keyEvents)
        node.replica.settings.observe(.keyEvents) {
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
}
