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
        /// The entry at the owner.
        let original: FoundEntry?
        /// What the commands made of it.
        var current: FoundEntry?
        /// Whether a command depended on the original.
        var isRead = false
        var isChanged = false
    }

    private let now: WallTime
    private let maximumValueByteCount: Int
    private var copies: [[UInt8]: Copy] = [:]
    private var changeCount: UInt64 = 0
    /// Keys that commands asked for without a copy being there.
    private(set) var missingKeys: Set<[UInt8]> = []

    /// - Precondition: `answers` are those to reads of `keys`, and none is a failure.
    init(_ keys: [[UInt8]], _ answers: [CacheAnswer], _ client: ClientState) {
        now = client.now
        maximumValueByteCount = client.configuration.limits.maximumBulkByteCount
        for (key, answer) in zip(keys, answers) {
            copies[key] = Copy(original: answer.entry, current: answer.entry)
        }
    }

    /// Answers as the cache would; `nil` when a copy is missing.
    mutating func answer(_ request: CacheRequest) -> CacheAnswer? {
        switch request {
        case .read(let key, _, _), .boundedRead(let key, _), .orderedRead(let key, _):
            return read(key)
        case .update(let update, _):
            return apply(update)
        case .transaction(let transaction, _):
            for key in transaction.keys where copies[key] == nil { missingKeys.insert(key) }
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
        guard let copy = copies[key] else {
            missingKeys.insert(key)
            return nil
        }
        if !copy.isChanged { copies[key]?.isRead = true }
        return copy.current.map { .found($0) } ?? .missing
    }

    private mutating func apply(_ update: EntryUpdate) -> CacheAnswer? {
        guard var copy = copies[update.key] else {
            missingKeys.insert(update.key)
            return nil
        }
        if !copy.isChanged, !update.isBlind { copy.isRead = true }
        changeCount += 1
        // It differs from every other version here, and that is all that matters.
        let version = Version(timestamp: HybridTimestamp(packed: changeCount), origin: OriginTag(rawValue: 0))
        var decision = UpdateDecision(update: update, at: now, maximumValueByteCount: maximumValueByteCount)
        let held = copy.current.map { EntryMetadata(version: $0.version, expiry: $0.expiry) }
        let change = decision.decide(held: held, value: copy.current?.value.span) { version }
        copy.apply(change, newValue: decision.newValue)
        copies[update.key] = copy
        return .updated(decision.result)
    }

    /// What an owner has to do so that everything is as it is here; `nil` when nothing has changed.
    func changes(watching watched: [SlotTransaction.Requirement]) -> SlotTransaction? {
        let sorted = copies.sorted { $0.key.lexicographicallyPrecedes($1.key) }
        let steps = sorted.compactMap { key, copy in
            copy.change(ofKey: key).map { SlotTransaction.Step.update($0) }
        }
        guard !steps.isEmpty else { return nil }
        let watchedKeys = Set(watched.map(\.key))
        let requirements = sorted.filter { $0.value.isRead && !watchedKeys.contains($0.key) }.map {
            key, copy in
            SlotTransaction.Requirement(key: key, version: copy.original?.version)
        }
        return SlotTransaction(requiring: watched + requirements, steps: steps)
    }
}

extension Workspace.Copy {
    fileprivate mutating func apply(_ change: EntryChange, newValue: [UInt8]) {
        switch change {
        case .none: return
        case .store(let version, let expiry):
            current = FoundEntry(value: newValue, version: version, expiry: expiry)
        case .rewrite(let value, let version, let expiry):
            current = FoundEntry(value: value, version: version, expiry: expiry)
        case .changeExpiry(let version, let expiry):
            current?.version = version
            current?.expiry = expiry
        case .delete: current = nil
        }
        isChanged = true
    }

    /// The update that makes the original what the copy is now.
    fileprivate func change(ofKey key: [UInt8]) -> EntryUpdate? {
        guard isChanged, original != nil || current != nil else { return nil }
        guard let current else { return EntryUpdate(key: key, value: .delete) }
        return EntryUpdate(
            key: key, value: .store(current.value), expiry: current.expiry.map { .at($0) } ?? .never)
    }
}
