private import Synchronization

/// Whether anybody at this node has ever kept near copies, tracked or watched keys, waited for a load or watched changes.
///
/// At most nodes nobody has, and a write then pays for one look instead of one for each of them.
final class Audience: Sendable {
    private let isPresent = Atomic(false)

    var exists: Bool { @inline(__always) get { isPresent.load(ordering: .sequentiallyConsistent) } }

    /// To be called before whoever is to hear of writes registers.
    func join() { if !exists { isPresent.store(true, ordering: .sequentiallyConsistent) } }
}
