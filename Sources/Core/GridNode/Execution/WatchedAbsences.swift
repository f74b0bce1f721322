private import GridCollections
import GridDeterminism
import GridIdentity
import GridVersioning

/// Absent keys that transactions watch at this node, their primary.
///
/// An absent key has no version to compare, and a key that is written and deleted soon leaves no trace in the store. So the
/// absence itself gets a stamp, which lasts until the key changes. All watchers of a key share it, and none has to release it.
final class WatchedAbsences: Sendable {
    /// How many keys are remembered; those that were watched longest ago make room.
    static let maximumKeyCount = 65_536
    /// How long a key is remembered after it was last watched.
    static let lifetime = Duration.seconds(600)
    private static let maximumKeyByteCount = 4 << 20

    private struct Absence: Sendable {
        let slot: KeySlot
        let watchedAt: WallTime
        /// `nil` once the key has changed.
        var since: HybridTimestamp?
    }

    private struct Table: Sendable {
        var absences = OrderedKeyMap<Absence>()
        var keyByteCount = 0
        /// How many watched keys each slot has; empty until a key is watched.
        var counts: [UInt32] = []
    }

    private let table = Locked(Table())
    /// The slots that have watched keys, so that a write to any other slot costs only one atomic load.
    private let slots = AtomicSlotSet()

    var isEmpty: Bool { slots.count == 0 }

    /// Returns the stamp of the key's absence, which is `now` unless it has one.
    ///
    /// Look at the key after this call: every change that is stored later ends the absence.
    func watch(_ key: [UInt8], in slot: KeySlot, now: HybridTimestamp) -> HybridTimestamp {
        table.withLock { table in
            let since = remove(key, from: &table)?.since ?? now
            if table.counts.isEmpty { table.counts = Array(repeating: 0, count: KeySlot.count) }
            _ = table.absences.updateValue(
                Absence(slot: slot, watchedAt: now.wall, since: since), forKey: key)
            table.keyByteCount += key.count
            table.counts[Int(slot.index)] += 1
            slots.insert(slot)
            while table.absences.count > Self.maximumKeyCount || table.keyByteCount > Self.maximumKeyByteCount
            {
                removeOldest(from: &table)
            }
            return since
        }
    }

    /// Takes note that a change of the key has been stored, or is about to be within the lock of its shard.
    @inline(__always)
    func noteChange(ofKey key: Span<UInt8>, in slot: KeySlot) {
        if slots.contains(slot) { endAbsence(of: key) }
    }

    /// Whether a key without a live entry is known to have had none since `stamp`.
    ///
    /// A key that was watched at another primary, or has been dropped from the table, counts as changed: the tombstone of a
    /// write may be gone already, and the client repeats its transaction.
    func hasStayedAbsent(_ key: [UInt8], since stamp: HybridTimestamp) -> Bool {
        table.withLock { $0.absences[key]?.since } == stamp
    }

    /// Forgets the keys whose lifetime is over.
    func expire(at wall: WallTime) {
        table.withLock { table in
            while let oldest = table.absences.firstValue, oldest.watchedAt + Self.lifetime <= wall {
                removeOldest(from: &table)
            }
        }
    }

    /// Forgets the keys of slots whose primary is another member, because this node may not hear of their changes.
    func keep(where isPrimary: (KeySlot) -> Bool) {
        table.withLock { table in
            for (key, absence) in table.absences.elements where !isPrimary(absence.slot) {
                _ = remove(key, from: &table)
            }
        }
    }

    @inline(never)
    private func endAbsence(of key: Span<UInt8>) {
        let key = [UInt8](copying: key)
        table.withLock { table in
            guard var absence = table.absences[key] else { return }
            absence.since = nil
            _ = table.absences.updateValue(absence, forKey: key)
        }
    }

    private func remove(_ key: [UInt8], from table: inout Table) -> Absence? {
        guard let absence = table.absences.removeValue(forKey: key) else { return nil }
        uncount(key, in: absence.slot, from: &table)
        return absence
    }

    private func removeOldest(from table: inout Table) {
        if let (key, absence) = table.absences.popFirst() { uncount(key, in: absence.slot, from: &table) }
    }

    private func uncount(_ key: [UInt8], in slot: KeySlot, from table: inout Table) {
        table.keyByteCount -= key.count
        table.counts[Int(slot.index)] -= 1
        if table.counts[Int(slot.index)] == 0 { slots.remove(slot) }
    }
}
