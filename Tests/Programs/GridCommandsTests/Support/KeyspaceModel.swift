import GridCollections
import GridDeterminism
import GridIdentity
import GridReplication
import GridStore
import GridVersioning

/// What a cache of one node does with requests, in the simplest possible way: a sorted array.
struct KeyspaceModel {
    private struct Slot {
        var key: [UInt8]
        var entry: FoundEntry
    }

    private var slots: [Slot] = []
    private var writeCount: UInt64 = 0

    /// What there is among all keys; whoever lists them gets as many as he looks at, and never comes back.
    mutating func findings(_ clusterQuery: ClusterQuery, at now: WallTime) -> ClusterQueryResults {
        let keys = slots.filter { $0.entry.isLive(at: now) }.map(\.key)
        switch clusterQuery {
        case .list(_, let limit, let pattern):
            let listed = keys.prefix(limit).filter { pattern?.matches($0.span) ?? true }
            return ClusterQueryResults(keys: listed, next: keys.count > limit ? KeyCursor(rawValue: 1) : nil)
        case .count: return ClusterQueryResults(keyCount: keys.count)
        case .draw(let number):
            return ClusterQueryResults(keys: keys.isEmpty ? [] : [keys[Int(number % UInt64(keys.count))]])
        case .share(.count, let shared?):
            return ClusterQueryResults(keyCount: keys.count { shared.contains(KeySlot(of: $0.span)) })
        case .share(let whole, _): return findings(whole, at: now)
        case .member, .syncStatus, .snapshots, .invalidate, .changes, .delivery, .visibility:
            return ClusterQueryResults()
        case .flush(let space):
            slots.removeAll { space == nil || KeySpace(of: $0.key.span) == space }
            return ClusterQueryResults()
        }
    }

    mutating func removeAll() {
        slots = []
    }

    mutating func answer(_ request: CacheRequest, at now: WallTime) -> CacheAnswer {
        switch request {
        case .read(let key, _, _), .boundedRead(let key, _), .orderedRead(let key, _):
            guard let entry = entry(of: key, at: now) else { return .missing }
            return .found(entry)
        case .update(let update, _):
            return .updated(apply(update, at: now))
        case .transaction(let transaction, _):
            let isPermitted = transaction.requirements.allSatisfy {
                entry(of: $0.key, at: now)?.version == $0.version
            }
            guard isPermitted else { return .decided(nil) }
            return .decided(
                transaction.steps.map { step in
                    switch step {
                    case .read(let key, _): entry(of: key, at: now).map { .found($0) } ?? .missing
                    case .update(let update): .updated(apply(update, at: now))
                    }
                })
        }
    }

    private func entry(of key: [UInt8], at now: WallTime) -> FoundEntry? {
        slots.first { $0.key == key && $0.entry.isLive(at: now) }?.entry
    }

    private mutating func apply(_ update: EntryUpdate, at now: WallTime) -> UpdateResult {
        let current = entry(of: update.key, at: now)
        var result = UpdateResult(previous: update.reportsPrevious ? current : nil)
        switch update.condition {
        case .always: break
        case .ifPresent: guard current != nil else { return result }
        case .ifAbsent: guard current == nil else { return result }
        case .ifVersion(let version): guard current?.version == version else { return result }
        case .ifExpiry(let condition):
            guard let current, allows(condition, current.expiry, update.expiry) else { return result }
        case .ifAtMost: preconditionFailure("no command bounds a counter")
        }
        let value: [UInt8]
        switch update.value {
        case .store(let bytes): value = bytes
        case .keep:
            guard let current else { return result }
            value = current.value
        case .delete:
            slots.removeAll { $0.key == update.key }
            result.version = nextVersion()
            return result
        case .edit(let edit):
            let (edited, outcome) = edit.apply(to: current?.value.span, maximumByteCount: 1 << 20)
            result.edit = outcome
            guard let edited else { return result }
            value = edited
        }
        let expiry: WallTime?
        switch update.expiry {
        case .never: expiry = nil
        case .at(let time): expiry = time
        case .keep: expiry = current?.expiry
        case .keepOrBegin(let time): expiry = current == nil ? time : current?.expiry
        }
        let version = nextVersion()
        store(value, under: update.key, version, expiry: expiry)
        result.version = version
        return result
    }

    private func allows(
        _ condition: EntryUpdate.ExpiryCondition, _ current: WallTime?, _ change: EntryUpdate.ExpiryChange
    ) -> Bool {
        guard case .at(let new) = change else { return condition == .present && current != nil }
        return switch condition {
        case .absent: current == nil
        case .present: current != nil
        case .earlier: current.map { $0 < new } ?? false
        case .later: current.map { $0 > new } ?? true
        case .presentAndLater: current.map { $0 > new } ?? false
        }
    }

    private mutating func nextVersion() -> Version {
        writeCount += 1
        return Version(timestamp: HybridTimestamp(packed: writeCount), origin: OriginTag(rawValue: 1))
    }

    private mutating func store(
        _ value: [UInt8], under key: [UInt8], _ version: Version, expiry: WallTime?
    ) {
        slots.removeAll { $0.key == key }
        let index = slots.firstIndex { key.lexicographicallyPrecedes($0.key) } ?? slots.count
        slots.insert(
            Slot(key: key, entry: FoundEntry(value: value, version: version, expiry: expiry)), at: index)
    }
}

extension FoundEntry {
    fileprivate func isLive(at now: WallTime) -> Bool {
        guard let expiry else { return true }
        return now < expiry
    }
}

extension ValueEdit {
    /// Edits the value of a live entry, or what stands for it when there is none.
    ///
    /// - Returns: the new value, or `nil` when nothing is to be changed.
    fileprivate func apply(
        to value: Span<UInt8>?, maximumByteCount: Int
    ) -> (value: [UInt8]?, outcome: Outcome) {
        let byteCount = value?.count ?? 0
        switch self {
        case .add(let difference):
            var number: Int64? = 0
            if let value { number = Int64(decimal: value) }
            guard let number else { return (nil, .notAnInteger) }
            let (sum, overflows) = number.addingReportingOverflow(difference)
            return overflows ? (nil, .overflow) : (Array("\(sum)".utf8), .number(sum))
        case .addDecimal(let difference):
            guard let value else { return (Array(difference.description.utf8), .decimal(difference)) }
            guard let number = DecimalNumber(value) else { return (nil, .notADecimal) }
            guard let sum = number.adding(difference) else { return (nil, .decimalOverflow) }
            return (Array(sum.description.utf8), .decimal(sum))
        case .append(let bytes):
            return Self.put(bytes, at: byteCount, of: value, maximumByteCount)
        case .overwrite(let bytes, let offset):
            guard !bytes.isEmpty else { return (nil, .number(Int64(byteCount))) }
            return Self.put(bytes, at: offset, of: value, maximumByteCount)
        case .editBits(let operand):
            let edit = BitEdit(operand: operand.span) ?? BitEdit([])
            var old: [UInt8] = []
            if let value { old = [UInt8](copying: value) }
            guard edit.writtenEnd <= maximumByteCount else {
                return (nil, .tooLong(byteCount: edit.writtenEnd))
            }
            let (results, pieces) = edit.apply(to: old.span)
            pieces.splice(into: &old)
            return (pieces.isEmpty ? nil : old, .fields(results))
        case .operate:
            // The model holds only strings.
            return (nil, value == nil ? .collection(CollectionResult()) : .wrongKind)
        }
    }

    private static func put(
        _ bytes: [UInt8], at offset: Int, of value: Span<UInt8>?, _ maximumByteCount: Int
    ) -> (value: [UInt8]?, outcome: Outcome) {
        let (end, overflows) = offset.addingReportingOverflow(bytes.count)
        let byteCount = max(value?.count ?? 0, overflows ? .max : end)
        guard byteCount <= maximumByteCount else { return (nil, .tooLong(byteCount: byteCount)) }
        var result: [UInt8] = []
        result.reserveCapacity(byteCount)
        if let value { result.append(copying: value) }
        if result.count < end { result += repeatElement(0, count: end - result.count) }
        result.replaceSubrange(offset..<end, with: bytes)
        return (result, .number(Int64(byteCount)))
    }
}
