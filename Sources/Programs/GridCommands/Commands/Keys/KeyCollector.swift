private import GridCollections
private import GridIdentity
import GridReplication

/// Gathers the reply of `KEYS` page by page, in little more memory than the reply takes.
final class KeyCollector: Sendable {
    private struct State {
        /// The encoded keys of each page.
        var pages = Queue<[UInt8]>()
        var (count, byteCount) = (0, 0)
        /// The hashes of the keys of the part that is being listed; each owner of a key may name it.
        var seen: Set<Int> = []
        var part: SlotPart?
    }

    private let pattern: KeyPattern
    private let state = Locked(State())

    init(matching pattern: KeyPattern) { self.pattern = pattern }

    /// Adds a page of keys; returns the size of the reply so far, in bytes.
    func add(_ findings: ClusterQueryResults) -> Int {
        state.withLock { state in
            var page = RESPWriter()
            for name in findings.keys where state.seen.insert(name.hashValue).inserted {
                guard let key = pattern.key(named: name) else { continue }
                page.writeBulk(key)
                state.count += 1
            }
            // The page may end with keys of the next part.
            if exchange(&state.part, with: findings.next?.part) != findings.next?.part {
                state.seen = Set(findings.keys.map(\.hashValue))
            }
            state.byteCount += page.byteCount
            state.pages.append(page.bytes)
            return state.byteCount
        }
    }

    func write(to reply: inout RESPWriter) {
        reply.beginArray(count: state.withLock { $0.count })
        while let page = state.withLock({ $0.pages.popFirst() }) { reply.append(page) }
    }
}
