import GridDeterminism
import GridIdentity
import GridNode
import GridReplication
import GridStore
import GridVersioning

/// The entry of one key as it was read, which answers requests in place of the primary and sums their changes up in one update.
///
/// Each change gets a stamp of this node's clock, which is its CAS token. Messages carry the clock, so these stamps lie between that of
/// the entry that was read and that of the update: no other state of the key has one of them.
struct ItemCopy: Sendable {
    private let key: [UInt8]
    private let replica: Replica
    /// Whether it was read at the primary; otherwise it only repeats the answer to a plain read.
    private let isOrdered: Bool
    private var entry: FoundEntry?
    /// The version of the live entry at the primary.
    private var basis: Version?
    private var hasNewValue = false

    /// Returns `nil` if `look` has failed, or has found an entry that only the store can change.
    init?(from answer: CacheAnswer, to look: CacheRequest, at replica: Replica) {
        (key, self.replica) = (look.key, replica)
        isOrdered = if case .read = look { false } else { true }
        var answer = answer
        if case .decided(let steps?) = answer, let step = steps.first { answer = step }
        switch answer {
        case .found(let found): entry = found
        case .missing: entry = nil
        case .updated(let result) where result.collection == nil: entry = result.previous
        case .updated, .decided, .failed: return nil
        }
        basis = entry?.version
        guard let entry else { return }
        guard entry.kind == nil, !entry.isRemoved, !isOrdered || Self.isPlain(entry.parsedLabel) else {
            return nil
        }
    }

    var byteCount: Int { entry?.value.count ?? 0 }

    /// The update that makes the primary's entry like this copy, unless another writer has changed it.
    var update: EntryUpdate {
        let condition = basis.map { EntryUpdate.Condition.ifVersion($0) } ?? .ifAbsent
        guard let entry else { return EntryUpdate(key: key, condition: condition, value: .delete) }
        let expiry = entry.expiry.map { EntryUpdate.ExpiryChange.at($0) } ?? .never
        guard hasNewValue, let label = entry.parsedLabel else {
            return EntryUpdate(
                key: key, condition: condition, value: hasNewValue ? .store(entry.value) : .keep,
                expiry: expiry)
        }
        return EntryUpdate(key: key, condition: condition, value: entry.value, behind: label, expiry: expiry)
    }

    /// Notes that the primary has applied the ``update``.
    mutating func noteUpdate(as version: Version) {
        entry?.version = version
        (basis, hasNewValue) = (entry?.version, false)
    }

    /// Returns the answer and whether the request has written anything; `nil`, having done nothing, if the cluster has to answer.
    mutating func answer(_ request: CacheRequest, at now: WallTime) -> (answer: CacheAnswer, isWrite: Bool)? {
        guard request.key == key, !request.hasOptions, entry?.expiry.map({ $0 > now }) ?? true else {
            return nil
        }
        let found = entry.map { CacheAnswer.found($0) } ?? .missing
        switch request {
        case .read(_, let level, _) where !isOrdered || level == .one:
            return (found, false)
        case .transaction(let transaction, _)
        where isOrdered && transaction == SlotTransaction(steps: [.read(key: key)]):
            return (.decided([found]), false)
        case .update(let update, _) where isOrdered:
            return apply(update, at: now)
        case .read, .transaction, .update, .orderedRead, .boundedRead:
            return nil
        }
    }

    private mutating func apply(_ update: EntryUpdate, at now: WallTime) -> (CacheAnswer, Bool)? {
        let (operand, value) = (update.operand, entry?.value ?? [])
        // The primary reports the error when the command runs alone.
        guard (try? replica.check(valueByteCount: operand.count, forKey: key)) != nil else { return nil }
        var decision = Executor(replica).decision(update.rule, at: now)
        let (clock, origin) = (replica.clock, OriginTag(of: replica.node))
        let stamp = { Version(timestamp: clock.stamp(at: now), origin: origin) }
        let change: EntryChange
        if let entry {
            let held = EntryMetadata(version: entry.version, expiry: entry.expiry)
            change = decision.decide(held: held, value: value.span, operand: operand.span, stamp: stamp)
        } else {
            change = decision.decide(held: nil, value: nil, operand: operand.span, stamp: stamp)
        }
        var result = decision.result
        if update.reportsPrevious { result.previous = entry }
        switch change {
        case .none:
            return (.updated(result), false)
        case .store(let version, let expiry), .claim(let version, let expiry), .swap(let version, let expiry):
            var new = FoundEntry(value: operand, version: version, expiry: expiry)
            if update.labelling != .none {
                guard let label = EntryLabel(beginning: operand.span), Self.isPlain(label) else { return nil }
                let bytes = label.bytes
                (new.label, new.value) = (bytes, Array(operand.dropFirst(bytes.count)))
            }
            (entry, hasNewValue) = (new, true)
        case .changeExpiry(let version, let expiry):
            entry?.version = version
            entry?.expiry = expiry
        case .delete:
            entry = nil
        case .rewrite, .number, .splice, .operate:
            return nil
        }
        return (.updated(result), true)
    }

    /// Whether a label has no tags, stale window or lease; which changes keep those is the store's rule.
    private static func isPlain(_ label: EntryLabel?) -> Bool {
        guard let label else { return true }
        guard label.tags.isEmpty, label.staleWindow == .zero else { return false }
        return if case .item(let mark) = label.mark { mark.lease == nil } else { label.mark == nil }
    }
}
