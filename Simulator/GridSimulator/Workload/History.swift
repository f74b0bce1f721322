package import GridDeterminism
import GridReplication
package import GridVersioning

/// Everything that clients asked and were told, in the order in which they asked.
///
/// What every request uses goes without checks for overlapping changes; see `World` for why.
package final class History {
    @safe @exclusivity(unchecked) package private(set) var operations: [OperationRecord] = []
    /// How many requests found their member down.
    package var unavailableCount = 0
    /// How long a member was paused at most: whatever it had been asked to do by then, it may do afterwards.
    package var longestPause = Duration.zero
    /// The operations that were not answered, sorted.
    @safe @exclusivity(unchecked) private(set) var pending: [Int] = []
    /// The changes that may remove the entry of a key, by key.
    @safe @exclusivity(unchecked) private var removals: [[Int]]
    /// Whether a change was begun that keeps the value of the key and gives it another version.
    @safe @exclusivity(unchecked) private var newStamps: [Bool]
    /// The latest change that keeps the time at which the entry of a key ends, by key.
    @safe @exclusivity(unchecked) private var expiryKeepers: [Int: Int] = [:]

    package init(keyCount: Int = 0) {
        removals = Array(repeating: [], count: keyCount)
        newStamps = Array(repeating: false, count: keyCount)
    }

    package func begin(_ record: OperationRecord) {
        precondition(record.number == operations.count, "operation \(record.number) comes out of turn")
        operations.append(record)
        pending.append(record.number)
        if record.mayRemove {
            while removals.count <= record.key { removals.append([]) }
            removals[record.key].append(record.number)
        }
        if record.keepsValue {
            while newStamps.count <= record.key { newStamps.append(false) }
            newStamps[record.key] = true
        }
        if record.keepsExpiry { expiryKeepers[record.key] = record.number }
    }

    subscript(number: Int) -> OperationRecord {
        get { operations[number] }
        _modify { yield &operations[number] }
    }

    func removePending(_ number: Int) {
        guard let index = pending.firstIndex(of: number) else { return }
        pending.remove(at: index)
    }

    /// Whether a change was begun that keeps the value of `key` and gives it another version.
    func mayHaveBeenStampedAnew(_ key: Int) -> Bool { key < newStamps.count && newStamps[key] }

    /// Whether a change that may remove the entry of `key` was begun at `start` or later.
    func mayHaveBeenRemoved(_ key: Int, since start: Instant) -> Bool {
        guard key < removals.count, let latest = removals[key].last else { return false }
        return operations[latest].begunAt >= start
    }

    /// Whether what an operation wrote may rightly be gone at `wall`: somebody deleted it, or its time has come.
    package func mayBeGone(_ operation: Int, at wall: WallTime) -> Bool {
        let write = operations[operation]
        // Whoever keeps the time that an entry has may keep that of any earlier change, and may have come after the write.
        let isKept =
            expiryKeepers[write.key].map { operations[$0].stamp + Self.margin >= write.stamp } ?? false
        guard write.key < removals.count else { return false }
        return removals[write.key].reversed().contains { number in
            let removal = operations[number]
            guard removal.removes(by: wall) else { return false }
            if isKept, !removal.isDeletion { return true }
            guard let version = write.knownVersion else { return mayBeStamped(removal, from: write.stamp) }
            return mayBeOrdered(removal, from: version)
        }
    }

    /// Whether a change that removes the entry of `key` by `wall` may have `version` or a later one.
    package func mayBeRemoved(_ key: Int, from version: Version, at wall: WallTime) -> Bool {
        guard key < removals.count else { return false }
        return removals[key].reversed().contains { number in
            operations[number].removes(by: wall) && mayBeOrdered(operations[number], from: version)
        }
    }

    /// Whether an operation may have been given `version` or a later one.
    private func mayBeOrdered(_ operation: OperationRecord, from version: Version) -> Bool {
        if let known = operation.knownVersion, !operation.mayHaveTwoVersions { return known >= version }
        // A change that was answered has all its stamps, even a skipped deletion that leaves a tombstone.
        guard case .updated? = operation.answer, let ceiling = operation.stampCeiling else {
            return mayBeStamped(operation, from: version.timestamp.wall)
        }
        return ceiling >= version.timestamp.wall
    }

    /// Whether an operation may have been given a stamp from `start` on, for all that is known of its time.
    private func mayBeStamped(_ operation: OperationRecord, from start: WallTime) -> Bool {
        operation.stamp + Self.margin + (operation.knownVersion == nil ? longestPause : .zero) >= start
    }

    /// By how much the stamp of a change may exceed the one that is known of it: clocks differ, and changes are carried.
    private static let margin: Duration = .seconds(15)
}

extension OperationRecord {
    /// Whether the operation gives the present value a new version.
    var keepsValue: Bool {
        guard case .update(let update, _) = request else { return false }
        return update.value == .keep
    }

    /// The version that the answer names.
    var knownVersion: Version? {
        guard case .updated(let result)? = answer else { return nil }
        return result.version
    }

    /// The time in that version, which a wrong clock may have set far ahead; if it is not known, an earlier one.
    fileprivate var stamp: WallTime { (knownVersion?.timestamp ?? versionFloor).wall }

    /// Whether the answer took so long that the primary and a stand-in may each have stamped the change.
    fileprivate var mayHaveTwoVersions: Bool {
        answeredAt.map { $0.elapsed(since: begunAt) > .milliseconds(100) } ?? false
    }

    fileprivate var isDeletion: Bool {
        guard case .update(let update, _) = request else { return false }
        return update.value == .delete
    }

    fileprivate var keepsExpiry: Bool {
        guard case .update(let update, _) = request else { return false }
        return switch update.expiry {
        case .keep, .keepOrBegin: true
        case .never, .at: false
        }
    }

    /// Whether the operation may leave the key without an entry, at once or when its time has come.
    var mayRemove: Bool {
        guard case .update(let update, _) = request else { return false }
        if case .at = update.expiry { return true }
        return update.value == .delete
    }

    /// Whether the operation may have left the key without an entry by `wall`.
    fileprivate func removes(by wall: WallTime) -> Bool {
        guard case .update(let update, _) = request else { return false }
        if case .at(let deadline) = update.expiry, deadline <= wall { return true }
        return update.value == .delete
    }
}
