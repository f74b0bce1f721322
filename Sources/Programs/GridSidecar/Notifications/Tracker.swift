import GridCollections
import GridVersioning
import Synchronization

/// One client from `CLIENT TRACKING ON` to `OFF`, and the changes that it has yet to hear of; from any thread.
///
/// A change is here before its writer has a reply, so a command that follows the reply is answered after the invalidation.
final class Tracker: Sendable {
    /// That a key has changed.
    struct Notice: Hashable, Sendable {
        /// As the client names it.
        let key: [UInt8]
        /// What a write has given the key; `nil` when it has expired, was evicted or is no longer tracked.
        var version: Version?
    }

    /// What has happened since the client was told last.
    struct Backlog: Hashable, Sendable {
        /// Whether the client has to forget all keys, before those of the notices.
        var isOfEverything = false
        var notices: [Notice] = []
        fileprivate var byteCount = 0

        var isEmpty: Bool { !isOfEverything && notices.isEmpty }
    }

    /// When more waits, the client is told to forget all keys instead.
    private static let maximumByteCount = 1 << 20

    private let backlog = Locked(Backlog())
    private let hasEnded = Atomic(false)
    private let wake: @Sendable () -> Void

    /// `wake` is called when the backlog stops being empty; it must be brief and must not call the store.
    init(wake: @escaping @Sendable () -> Void) { self.wake = wake }

    var isActive: Bool { !hasEnded.load(ordering: .relaxed) }

    func end() { hasEnded.store(true, ordering: .relaxed) }

    func tell(_ notice: Notice) {
        add { backlog in
            backlog.notices.append(notice)
            backlog.byteCount += notice.key.count + 2 * MemoryLayout<Notice>.stride
            if backlog.byteCount > Self.maximumByteCount { backlog = Backlog(isOfEverything: true) }
        }
    }

    func tellOfEverything() { add { $0 = Backlog(isOfEverything: true) } }

    func takeBacklog() -> Backlog { backlog.withLock { exchange(&$0, with: Backlog()) } }

    private func add(_ change: (inout Backlog) -> Void) {
        guard isActive else { return }
        let wasEmpty = backlog.withLock { backlog in
            defer { change(&backlog) }
            return backlog.isEmpty
        }
        if wasEmpty { wake() }
    }
}
