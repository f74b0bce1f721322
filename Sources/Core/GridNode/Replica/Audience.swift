private import Synchronization

/// Whether this node has ever had an observer of writes: a tracking client, a watched key, a load's waiter or a change watcher.
///
/// Most nodes never have one, and a write then checks this one flag instead of one for each kind of observer.
final class Audience: Sendable {
    private let isPresent = Atomic(false)

    var exists: Bool { @inline(__always) get { isPresent.load(ordering: .sequentiallyConsistent) } }

    /// Sets the flag; an observer must call this before it registers.
    func join() { if !exists { isPresent.store(true, ordering: .sequentiallyConsistent) } }
}
