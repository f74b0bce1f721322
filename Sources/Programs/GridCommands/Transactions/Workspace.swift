private import GridCollections
import GridDeterminism
import GridNode
import GridReplication
import GridStore
import GridVersioning

/// Copies of entries, on which commands are carried out before an owner makes all their changes at once.
///
/// What commands do here has no effect outside. The owner makes the changes only if the entries that were looked at are still
/// the same; see ``Rehearsal``.
struct Workspace: Sendable {
    fileprivate struct Copy: Sendable {
        /// The version of the entry at the owner.
        let original: Version?
        let wasLabelled: Bool
        /// What the commands made of it.
        var current: FoundEntry?
        /// Whether a command depended on the original.
        var isRead = false
        var isChanged = false
    }

    private let now: WallTime
    private let maximumValueByteCount: Int
    private let keys: [[UInt8]]
    /// In the order of the keys.
    private var copies: [Copy]
    /// Where each key is; empty while they are so few that a search costs less.
    private var indices: [[UInt8]: Int] = [:]
    private var changeCount: UInt64 = 0
    /// Keys that commands asked for without a copy being there.
    private(set) var missingKeys: Set<[UInt8]> = []

    /// - Precondition: `answers` are those to reads of `keys`, and none is a failure.
    init(_ keys: [[UInt8]], _ answers: [CacheAnswer], _ client: borrowing ClientState) {
        now = client.now
        maximumValueByteCount = client.configuration.limits.maximumBulkByteCount
        self.keys = keys
        copies = answers.map { answer in
            let entry = answer.entry
            return Copy(original: entry?.version, wasLabelled: entry?.label != nil, current: entry)
        }
        if keys.count > 8 { for index in keys.indices { indices[keys[index]] = index } }
    }

    private func index(of key: [UInt8]) -> Int? { indices.isEmpty ? keys.firstIndex(of: key) : indices[key] }

    /// Answers as the cache would; `nil` when a copy is missing.
    mutating func answer(_ request: CacheRequest) -> CacheAnswer? {
        switch request {
        case .read(let key, _, _), .boundedRead(let key, _), .orderedRead(let key, _):
            return read(key)
        case .update(let update, _):
            return apply(update)
        case .transaction(let transaction, _):
            for key in transaction.keys where index(of: key) == nil { missingKeys.insert(key) }
            guard missingKeys.isEmpty else { return nil }
            let isPermitted = transaction.requirements.allSatisfy {
                read($0.key)?.entry?.version == $0.version
            }
            guard isPermitted else { return .decided(nil) }
            return .decided(
                transaction.steps.compactMap { step in
                    switch step {
                    case .read(let key): read(key)
                    case .update(let update): apply(update)
                    }
                })
        }
    }

    private mutating func read(_ key: [UInt8]) -> CacheAnswer? {
        guard let index = index(of: key) else {
            missingKeys.insert(key)
            return nil
        }
        if !copies[index].isChanged { copies[index].isRead = true }
        return copies[index].current.map { .found($0) } ?? .missing
    }

    private mutating func apply(_ update: EntryUpdate) -> CacheAnswer? {
        guard let index = index(of: update.key) else {
            missingKeys.insert(update.key)
            return nil
        }
        let (rule, current) = (update.rule, copies[index].current)
        var (operand, label) = (update.operand, [UInt8]?.none)
        if rule.labelling != .none, let byteCount = EntryLabel.byteCount(beginning: operand.span) {
            label = Array(operand[..<byteCount])
            operand.removeFirst(byteCount)
        }
        if !copies[index].isChanged, !rule.isBlind { copies[index].isRead = true }
        changeCount += 1
        // It differs from every other version here, and that is all that matters.
        let version = Version(timestamp: HybridTimestamp(packed: changeCount), origin: OriginTag(rawValue: 0))
        var decision = UpdateDecision(
            rule, operandByteCount: operand.count, at: now,
            maximumValueByteCount: maximumValueByteCount)
        let held = current.map { EntryMetadata(version: $0.version, expiry: $0.expiry) }
        let change = decision.decide(held: held, value: current?.value.span) { version }
        copies[index].apply(change, newValue: operand)
        if label != nil, decision.result.isApplied {
            // Only an entry with a label is stored although it has expired.
            let isPast = copies[index].current?.expiry.map { $0 <= now } ?? false
            if isPast { copies[index].current = nil } else { copies[index].current?.label = label }
        }
        return .updated(decision.result)
    }

    /// What an owner has to do for a workspace of one key: an update that is not applied if somebody else has changed what was read.
    var singleChange: EntryUpdate? {
        guard var update = copies[0].change(ofKey: keys[0]) else { return nil }
        update.condition =
            copies[0].isRead ? copies[0].original.map { .ifVersion($0) } ?? .ifAbsent : .always
        return update
    }

    /// What an owner has to do so that everything is as it is here; `nil` when nothing has changed.
    func changes(watching watched: [SlotTransaction.Requirement]) -> SlotTransaction? {
        let sorted = zip(keys, copies).map { (key: $0, value: $1) }.sorted {
            $0.key.lexicographicallyPrecedes($1.key)
        }
        let steps = sorted.compactMap { key, copy in
            copy.change(ofKey: key).map { SlotTransaction.Step.update($0) }
        }
        guard !steps.isEmpty else { return nil }
        let watchedKeys = Set(watched.map(\.key))
        let requirements = sorted.filter { $0.value.isRead && !watchedKeys.contains($0.key) }.map {
            key, copy in
            SlotTransaction.Requirement(key: key, version: copy.original)
        }
        return SlotTransaction(requiring: watched + requirements, steps: steps)
    }
}

extension Workspace.Copy {
    fileprivate mutating func apply(_ change: EntryChange, newValue: [UInt8]) {
        var label = current?.label
        switch change {
        case .none: return
        case .store(let version, let expiry):
            (current, label) = (FoundEntry(value: newValue, version: version, expiry: expiry), nil)
        case .swap(let version, let expiry):
            current = FoundEntry(value: newValue, version: version, expiry: expiry)
        case .rewrite(let value, let version, let expiry):
            current = FoundEntry(value: value, version: version, expiry: expiry)
        case .number(let number, let version, let expiry):
            let digits = DecimalDigits(number)
            current = FoundEntry(value: [UInt8](copying: digits.span), version: version, expiry: expiry)
        case .splice(let offset, let version, let expiry):
            var value = current.take()?.value ?? []
            value.splice(newValue.span, at: offset)
            current = FoundEntry(value: value, version: version, expiry: expiry)
        case .changeExpiry(let version, let expiry):
            current?.version = version
            current?.expiry = expiry
        case .delete: current = nil
        }
        if label != nil { current?.label = label }
        isChanged = true
    }

    /// The update that makes the original what the copy is now.
    fileprivate func change(ofKey key: [UInt8]) -> EntryUpdate? {
        guard isChanged else { return nil }
        // Also without an original, because a load of the key may be under way.
        guard let current else {
            return EntryUpdate(key: key, condition: original == nil ? .ifPresent : .always, value: .delete)
        }
        guard current.label == nil, wasLabelled else {
            return EntryUpdate(key: key, condition: .always, storing: current)
        }
        // A store that is conditional on the version would keep the tags.
        return EntryUpdate(
            key: key, value: current.value, behind: EntryLabel(tags: []),
            expiry: current.expiry.map { .at($0) } ?? .never)
    }
}
