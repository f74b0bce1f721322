import GridDeterminism
import GridReplication

/// The keyspace events of the commands in a ``Workspace``, in their order.
///
/// The commit has only the final state of each key, from which neither the commands nor their order can be told.
struct EventJournal: Sendable {
    private(set) var events: [KeyEvent] = []
    private var byteCount = 0
    /// The special event names of the current command, and the index of its first event.
    private var names: KeyEventNames?
    private var start = 0

    /// `names` are those of the command that the whole workspace is for, if it is not a script or a transaction.
    init(names: KeyEventNames?) { self.names = names }

    mutating func begin(_ command: CommandSpecification) {
        (names, start) = (KeyEventNames(command: command.name), events.count)
    }

    /// Notes an update that has changed its key.
    mutating func note(_ update: EntryUpdate, _ result: UpdateResult, at now: WallTime) {
        // Events beyond this limit would be dropped anyway.
        guard byteCount < KeyEvents.maximumByteCount else { return }
        let new = KeyEvent.all(of: update, result, at: now, as: names)
        byteCount += new.count * (update.key.count + MemoryLayout<KeyEvent>.stride)
        if names == nil {
            events += new
        } else if update.value == .delete {
            // The source is deleted last, and announced first.
            events.insert(contentsOf: new, at: start)
        } else {
            // A target that was emptied for its new content is not announced as deleted.
            events.replaceSubrange(start..., with: new)
        }
    }
}
