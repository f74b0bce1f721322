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
    struct News: Hashable, Sendable {
        /// Whether the client has to forget all keys, before those of the notices.
        var isOfEverything = false
        var notices: [Notice] = []
        fileprivate var byteCount = 0

        var isEmpty: Bool { !isOfEverything && notices.isEmpty }
    }

    /// When more waits, the client is told to forget all keys instead.
    private static let maximumByteCount = 1 << 20

    private let news = Locked(News())
    private let hasEnded = Atomic(false)
    private let wake: @Sendable () -> Void

    /// `wake` is called when there is news and there was none; it must be brief and must not call the store.
    init(wake: @escaping @Sendable () -> Void) { self.wake = wake }

    var isActive: Bool { !hasEnded.load(ordering: .relaxed) }

    func end() { hasEnded.store(true, ordering: .relaxed) }

    func tell(_ notice: Notice) {
        add { news in
            news.notices.append(notice)
            news.byteCount += notice.key.count + 2 * MemoryLayout<Notice>.stride
            if news.byteCount > Self.maximumByteCount { news = News(isOfEverything: true) }
        }
    }

    func tellOfEverything() { add { $0 = News(isOfEverything: true) } }

    func takeNews() -> News { news.withLock { exchange(&$0, with: News()) } }

    private func add(_ change: (inout News) -> Void) {
        guard isActive else { return }
        let wasEmpty = news.withLock { news in
            defer { change(&news) }
            return news.isEmpty
        }
        if wasEmpty { wake() }
    }
}
