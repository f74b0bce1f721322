import GridIdentity
import GridStore
import GridVersioning

extension OutboxState {
    /// What waits under one key: the join of all that was added, so nothing undoes anything newer.
    struct Waiting: Hashable, Sendable {
        /// What remembering a carried entry takes beside its key and value, roughly.
        static let carriedOverhead = 64

        let slot: KeySlot
        /// Whether the entry that the store holds is to be sent.
        var isHeld = false
        /// The latest version that was stored for it, if that is known.
        var version: Version?
        /// The newest entry that the store does not hold.
        var carried: StoredForm?
        /// Whether the owner only gets all of it again, so that its age says nothing about how far the owner lags behind.
        var isRepetition = false
        /// Its place in the order of everything that was ever put in.
        var number: UInt64 = 0

        mutating func formJoin(_ other: Waiting) {
            isHeld = isHeld || other.isHeld
            if let latest = other.version { version = max(version ?? latest, latest) }
            isRepetition = isRepetition && other.isRepetition
            guard let candidate = other.carried else { return }
            if let carried, carried.metadata.version >= candidate.metadata.version { return }
            carried = candidate
        }

        /// How many bytes count against ``Outbox/Limits/carriedByteCount``.
        func carriedByteCount(forKey key: [UInt8]) -> Int {
            carried.map { key.count + $0.bytes.count + Self.carriedOverhead } ?? 0
        }
    }
}
