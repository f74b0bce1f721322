import GridVersioning

/// Suppresses the owners' invalidations for writes that went through this node, because its clients have been notified of those already.
///
/// Such an invalidation may overtake the write's answer, so it is held while a write of its key is in flight. Keys are identified
/// by their hashes. Dropping any of this state causes at most a duplicate invalidation.
struct WriteEchoes: Sendable {
    /// A key that has changed elsewhere.
    struct Change: Hashable, Sendable {
        let hash: UInt64
        let version: Version
    }

    private struct Key: Sendable {
        var pendingCount = 0
        /// The latest version that a write through this node has given it.
        var acknowledged: Version?
        /// The latest version whose invalidation waits.
        var held: Version?
        /// Whether an invalidation has waited since the previous sweep.
        var isOverdue = false
        var isOld = false

        func isEcho(_ version: Version) -> Bool { acknowledged.map { version <= $0 } ?? false }
    }

    private static let maximumKeyCount = 65_536

    private var keys: [UInt64: Key] = [:]

    mutating func beginWrite(of hash: UInt64) {
        guard keys.count < Self.maximumKeyCount else { return }
        keys[hash, default: Key()].pendingCount += 1
        keys[hash]?.isOld = false
    }

    /// Ends a write, and returns a held invalidation that another write caused; `version` is `nil` if this write was not applied.
    mutating func endWrite(of hash: UInt64, as version: Version?) -> Change? {
        guard var key = keys[hash] else { return nil }
        defer { keys[hash] = key }
        key.pendingCount = max(0, key.pendingCount - 1)
        if let version, !key.isEcho(version) { key.acknowledged = version }
        guard key.pendingCount == 0 else { return nil }
        key.isOverdue = false
        guard let held = key.held.take(), !key.isEcho(held) else { return nil }
        return Change(hash: hash, version: held)
    }

    /// Returns whether to invalidate now; `false` if the change is an echo, or is held behind a write in flight.
    mutating func admits(_ change: Change) -> Bool {
        guard let key = keys[change.hash] else { return true }
        guard !key.isEcho(change.version) else { return false }
        if key.pendingCount > 0 { keys[change.hash]?.held = max(key.held ?? change.version, change.version) }
        return key.pendingCount == 0
    }

    /// Returns the invalidations that were held at the previous call already, and drops the keys that were not written since.
    ///
    /// A younger one may be an echo whose answer is about to arrive.
    mutating func age() -> [Change] {
        let waiting = keys.compactMap { hash, key -> Change? in
            guard key.isOverdue || key.isOld, let held = key.held, !key.isEcho(held) else { return nil }
            return Change(hash: hash, version: held)
        }
        keys = keys.compactMapValues { key in
            guard !key.isOld else { return nil }
            var key = key
            if key.isOverdue { key.held = nil }
            (key.isOverdue, key.isOld) = (key.held != nil, true)
            return key
        }
        return waiting
    }
}
