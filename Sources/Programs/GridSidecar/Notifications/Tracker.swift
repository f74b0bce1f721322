import GridCollections
import GridVersioning
import Synchronization

/// One client from `CLIENT TRACKING ON` to `OFF`, and its pending invalidations; thread-safe.
///
/// A change is queued here before its writer gets a reply, so a command that follows the reply is answered after the invalidation.
final class Tracker: Sendable {
    /// The invalidation of one key.
    struct Notice: Hashable, Sendable {
        /// The key as the client names it, without the database prefix.
        let key: [UInt8]
        /// The version of the write, by which `NOLOOP` recognizes its own; `nil` for a notice that every client must get.
        var version: Version?
    }

    /// The invalidations that have not been sent to the client yet.
    struct Backlog: Hashable, Sendable {
        /// Whether a full invalidation precedes the notices.
        var isOfEverything = false
        var notices: [Notice] = []
        fileprivate var byteCount = 0

        var isEmpty: Bool { !isOfEverything && notices.isEmpty }
    }

    /// A larger backlog is replaced by a full invalidation.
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

    var byteCount: Int { backlog.withLock { $0.byteCount } }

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
