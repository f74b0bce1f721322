/// Which keys a tracking client caches after the commands in a ``Workspace``, which depends on the order of its reads and writes.
///
/// As in Redis, a read starts the tracking of a key, and a write ends it with an invalidation.
struct ReadJournal: Sendable {
    /// The keys that were read after their last change.
    private(set) var trackedNames: Set<[UInt8]> = []
    /// The keys that were changed after a read.
    private(set) var invalidatedNames: Set<[UInt8]> = []
    /// How many commands have read keys.
    private(set) var readCount = 0
    private var changedSinceLastRead: Set<[UInt8]> = []

    mutating func noteRead(of names: [[UInt8]]) {
        guard !names.isEmpty else { return }
        trackedNames.formUnion(names)
        (readCount, changedSinceLastRead) = (readCount + 1, [])
    }

    mutating func noteChange(of name: [UInt8]) {
        if trackedNames.remove(name) != nil { invalidatedNames.insert(name) }
        changedSinceLastRead.insert(name)
    }

    /// Notes the end of a script that began at `formerReadCount`.
    ///
    /// Redis up to 7.0 treats any read in a script as a read of all its declared keys, and clients may rely on that.
    mutating func noteEndOfScript(declaring names: [[UInt8]], since formerReadCount: Int) {
        guard readCount > formerReadCount else { return }
        trackedNames.formUnion(names.filter { !changedSinceLastRead.contains($0) })
    }
}
