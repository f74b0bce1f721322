import Synchronization

/// The part of a store's memory limit that no shard has at the moment.
///
/// A shard that needs more than it has takes it from here, and what it does not need any more comes back with the next sweep.
final class MemoryReserve: Sendable {
    private let rest = Atomic<Int>(0)

    /// How many bytes there are; below zero when the limit was lowered and shards have yet to give up the difference.
    var byteCount: Int { rest.load(ordering: .relaxed) }

    /// Takes `byteCount` bytes if there are so many; returns whether there were.
    func take(_ byteCount: Int) -> Bool {
        var current = rest.load(ordering: .relaxed)
        while current >= byteCount {
            let (isDone, latest) = rest.weakCompareExchange(
                expected: current, desired: current - byteCount, ordering: .relaxed)
            if isDone { return true }
            current = latest
        }
        return false
    }

    /// Adds bytes, or takes them away whether or not they are there.
    func add(_ byteCount: Int) { rest.add(byteCount, ordering: .relaxed) }
}
