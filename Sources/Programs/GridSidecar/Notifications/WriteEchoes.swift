import GridVersioning

/// Recognises the owners' invalidations for writes that went through this node, of which its clients are told already.
///
/// Such an invalidation may overtake the write's answer, so it waits while a write of its key is under way. Keys are named by their hashes.
/// Forgetting anything here costs no more than a second invalidation.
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

    /// Returns the change that has waited and is of another write; `version` is `nil` when this one was not applied.
    mutating func endWrite(of hash: UInt64, as version: Version?) -> Change? {
        guard var key = keys[hash] else { return nil }
        defer { keys[hash] = key }
        key.pendingCount = max(0, key.pendingCount - 1)
        if let version, !key.isEcho(version) { key.acknowledged = version }
        guard key.pendingCount == 0, let held = key.held.take(), !key.isEcho(held) else { return nil }
        return Change(hash: hash, version: held)
    }

    /// Returns whether clients are to be told of the change now.
    mutating func admits(_ change: Change) -> Bool {
        guard let key = keys[change.hash] else { return true }
        guard !key.isEcho(change.version) else { return false }
        if key.pendingCount > 0 { keys[change.hash]?.held = max(key.held ?? change.version, change.version) }
        return key.pendingCount == 0
    }

    /// Returns all changes that wait, and forgets the keys that were not written since the call before.
    mutating func age() -> [Change] {
        let waiting = keys.compactMap { hash, key in
            key.held.flatMap { key.isEcho($0) ? nil : Change(hash: hash, version: $0) }
        }
        keys = keys.compactMapValues { key in
            key.isOld ? nil : Key(pendingCount: key.pendingCount, acknowledged: key.acknowledged, isOld: true)
        }
        return waiting
    }
}
