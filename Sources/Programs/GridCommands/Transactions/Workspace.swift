import GridCollections
import GridDeterminism
import GridNode
import GridReplication
import GridStore
import GridVersioning

/// Copies of entries, on which commands are carried out before an owner makes all their changes at once.
///
/// What commands do here has no effect outside. The owner makes the changes only if the entries that were looked at are still
/// the same; see ``OptimisticTransaction``.
struct Workspace: Sendable {
    /// The limit on the total size of the messages that one script or transaction publishes.
    private static var maximumMessageByteCount: Int { 16 << 20 }

    private let now: WallTime
    private let maximumValueByteCount: Int
    /// How many more bytes of values and elements the commands may write.
    private var room: Int
    private let mayDiverge: Bool
    private var keys: [[UInt8]]
    /// In the order of the keys.
    private var copies: [EntryCopy]
    /// The index of each key; empty while there are so few keys that a linear search is cheaper.
    private var indices: [[UInt8]: Int] = [:]
    private var changeCount: UInt64 = 0
    /// Keys that commands asked for without a copy being there; they are taken to be absent, so that one run finds many.
    private(set) var missingKeys: [[UInt8]] = []
    /// How many more commands may run while keys are missing; the budget grows with the keys and elements that the run has seen.
    private var guessCount: Int
    private var usedKeyCount = 0
    /// The most elements that one command has returned.
    private var longestItemCount = 0
    var findings: OptimisticTransactionResults
    /// What is to be published once the changes are made.
    private(set) var messages: [ChannelMessage] = []
    private var messageByteCount = 0
    /// The journal of keyspace events; `nil` unless they are published.
    var events: EventJournal?
    /// The journal of reads; `nil` unless the client tracks what it reads.
    var reads: ReadJournal?

    /// Whether the run does not count, because something has to be fetched first.
    var isInterrupted: Bool { lacksAnswers || isTooLarge || room < 0 }

    /// Whether the commands have written too much, and would do so again in another run.
    var isOverfull: Bool { room < 0 && !lacksAnswers }

    private var lacksAnswers: Bool { !missingKeys.isEmpty || findings.question != nil }

    /// How many different keys the commands have used; four elements of their longest reply count as one more.
    var weight: Int {
        // The getter is mutating because the compiler would otherwise copy the whole workspace to borrow from it.
        mutating get { usedKeyCount + min(longestItemCount, CrossSlotTransaction.maximumKeyCount) / 4 }
    }

    /// Whether a run at the primary would keep its shard locked for too long.
    private var isTooLarge: Bool {
        longestItemCount > SlotTransaction.maximumStepCount && findings.answersAtOnce
    }

    /// - Precondition: `answers` are those to reads of `keys`, and none is a failure.
    init(
        _ keys: [[UInt8]], _ answers: [CacheAnswer], knowing findings: OptimisticTransactionResults,
        mayDiverge: Bool,
        at now: WallTime, limitedBy configuration: borrowing SessionConfiguration
    ) {
        self.now = now
        maximumValueByteCount = configuration.limits.maximumBulkByteCount
        room = configuration.maximumReplyByteCount
        self.mayDiverge = mayDiverge
        self.keys = keys
        self.findings = findings
        copies = answers.count == 1 ? [EntryCopy(answers[0].entry)] : answers.map { EntryCopy($0.entry) }
        guessCount = 64 + 8 * (keys.count + findings.listedKeyCount)
        if keys.count > 8 { for index in keys.indices { indices[keys[index]] = index } }
    }

    private func knownIndex(of key: [UInt8]) -> Int? {
        indices.isEmpty ? keys.firstIndex(of: key) : indices[key]
    }

    private mutating func index(of key: [UInt8]) -> Int {
        let index = knownIndex(of: key) ?? addMissing(key)
        if !exchange(&copies[index].isUsed, with: true) { usedKeyCount += 1 }
        return index
    }

    private mutating func addMissing(_ key: [UInt8]) -> Int {
        missingKeys.append(key)
        keys.append(key)
        copies.append(EntryCopy(nil))
        if keys.count > 8 { for index in indices.count..<keys.count { indices[keys[index]] = index } }
        return keys.count - 1
    }

    /// Rolls the copies back to `earlier`, a former state of this workspace; keys that were read since stay marked as read.
    mutating func revert(to earlier: Workspace) {
        (messages, messageByteCount) = (earlier.messages, earlier.messageByteCount)
        (events, reads) = (earlier.events, earlier.reads)
        for index in earlier.copies.indices {
            let (isUsed, isRead) = (copies[index].isUsed, copies[index].isRead)
            copies[index] = earlier.copies[index]
            (copies[index].isUsed, copies[index].isRead) = (isUsed, isRead)
        }
    }

    mutating func publish(_ message: ChannelMessage) throws(CommandError) {
        // The 64 bytes estimate the overhead of storing a message.
        let byteCount = messageByteCount + message.channel.count + message.content.count + 64
        guard byteCount <= Self.maximumMessageByteCount else {
            throw CommandError("ERR a script publishes at most 16 MiB; send the rest with PUBLISH")
        }
        messageByteCount = byteCount
        messages.append(message)
    }

    /// Counts a command; returns `false` if the run must stop to fetch what is missing.
    mutating func admitsCommand() -> Bool {
        guard isInterrupted else { return true }
        guessCount -= 1
        // A run at the primary stops at once, because the primary declines the script and need not discover further keys.
        return guessCount >= 0 && room >= 0 && findings.question == nil && !findings.answersAtOnce
            && keys.count <= CrossSlotTransaction.maximumKeyCount
    }

    /// Answers as the cache would; `nil` when its primary has to be asked about a collection.
    mutating func answer(_ request: CacheRequest) -> CacheAnswer? {
        switch request {
        case .read(let key, _, _), .boundedRead(let key, _): return read(key)
        case .orderedRead(let key, _): return readWhole(key)
        case .update(let update, _): return apply(update)
        case .transaction(let transaction, _):
            let isPermitted = transaction.requirements.map { read($0.key).entry?.version == $0.version }
                .allSatisfy { $0 }
            guard isPermitted else { return .decided(nil) }
            let answers = transaction.steps.compactMap { step in
                switch step {
                case .read(let key): read(key)
                case .update(let update): apply(update)
                }
            }
            return answers.count == transaction.steps.count ? .decided(answers) : nil
        }
    }

    private mutating func read(_ key: [UInt8]) -> CacheAnswer {
        let index = index(of: key)
        if !copies[index].isChanged { copies[index].isRead = true }
        return copies[index].current.map { .found($0) } ?? .missing
    }

    /// Reads an entry including the elements of a collection; returns `nil` if they have to be fetched first.
    private mutating func readWhole(_ key: [UInt8]) -> CacheAnswer? {
        let (answer, index) = (read(key), index(of: key))
        guard var entry = answer.entry, let kind = entry.kind else { return answer }
        copies[index].prepareDraft(of: kind, key: key, at: now)
        guard let flat = copies[index].draft?.flatForm(knowing: &findings) else { return nil }
        entry.value = flat
        return .found(entry)
    }

    @inline(__always)
    private mutating func apply(_ update: EntryUpdate) -> CacheAnswer? {
        keepsJournal ? decideAndRecord(update) : decide(update)
    }

    @inline(never)
    private mutating func decideAndRecord(_ update: EntryUpdate) -> CacheAnswer? {
        let index = index(of: update.key)
        let existed = copies[index].current != nil
        let answer = decide(update)
        if case .updated(let result) = answer, result.isApplied, !update.isRead,
            existed || copies[index].current != nil
        {
            events?.note(update, result, at: now)
            reads?.noteChange(of: update.key)
        }
        return answer
    }

    private mutating func decide(_ update: EntryUpdate) -> CacheAnswer? {
        guard room >= 0 else { return nil }
        let index = index(of: update.key)
        let (rule, current) = (update.rule, copies[index].current)
        var (operand, label) = (update.operand, [UInt8]?.none)
        if rule.labelling != .none, let byteCount = EntryLabel.byteCount(beginning: operand.span) {
            label = Array(operand[..<byteCount])
            operand.removeFirst(byteCount)
        }
        if !copies[index].isChanged, !rule.isBlind { copies[index].isRead = true }
        changeCount += 1
        // This placeholder version only has to differ from every other version in the workspace.
        let version = Version(timestamp: HybridTimestamp(packed: changeCount), origin: OriginTag(rawValue: 0))
        var decision = UpdateDecision(
            rule, at: now,
            maximumValueByteCount: maximumValueByteCount)
        let held = current.map {
            EntryMetadata(
                version: $0.version, expiry: $0.expiry, encoding: $0.kind.map { .collection($0) } ?? .raw)
        }
        guard !rule.operates else {
            let head = OperationHead(operand.span)
            if let change = decision.decide(
                head, held: held, isLive: held != nil, stamp: { version }), let head
            {
                guard let report = operate(head, operand, change, at: index) else { return nil }
                decision.conclude(report)
            }
            return .updated(decision.result)
        }
        let change = decision.decide(held: held, value: current?.value.span, operand: operand.span) {
            version
        }
        room += copies[index].writtenByteCount
        copies[index].apply(change, newValue: operand)
        room -= copies[index].writtenByteCount
        if label != nil, decision.result.isApplied {
            // Only an entry with a label is stored although it has expired.
            let isPast = copies[index].current?.expiry.map { $0 <= now } ?? false
            if isPast { copies[index].current = nil } else { copies[index].current?.label = label }
        }
        return .updated(decision.result)
    }

    private mutating func operate(
        _ head: OperationHead, _ operand: [UInt8], _ change: CollectionChange, at index: Int
    ) -> CollectionReport? {
        if head.code == .replace {
            copies[index].draft = CollectionDraft(CollectionCopy(head.kind), isReplacement: true)
        } else {
            copies[index].prepareDraft(of: head.kind, key: keys[index], at: now)
        }
        let limit = maximumValueByteCount
        guard
            let (result, hasChanged) = copies[index].draft?.carryOut(
                operand, limit: limit, mayDiverge: mayDiverge, knowing: &findings)
        else { return nil }
        let growth = max(0, result.itemCount - longestItemCount)
        (longestItemCount, guessCount) = (longestItemCount + growth, guessCount + 8 * growth)
        guard !isTooLarge else { return nil }
        guard hasChanged, let version = change.version else {
            return CollectionReport(result: result)
        }
        room -= operand.count
        var entry = FoundEntry(value: [], version: version, expiry: change.expiry)
        entry.kind = head.kind
        (copies[index].current, copies[index].isChanged) = (result.hasElements ? entry : nil, true)
        return CollectionReport(result: result, version: version)
    }

    /// Removes the keys that this workspace has deleted from a page of a listing, and lists the keys that it has created on the last page.
    func amend(_ page: inout ClusterQueryResults, matching pattern: GlobPattern?) {
        page.keys.removeAll { key in
            guard let index = knownIndex(of: key), copies[index].isChanged else { return false }
            return copies[index].current == nil || copies[index].original == nil
        }
        guard page.next == nil else { return }
        for (key, copy) in zip(keys, copies)
        where copy.isChanged && copy.current != nil && copy.original == nil {
            if pattern?.matches(key.span) ?? true { page.keys.append(key) }
        }
    }

    /// The update that commits a workspace of one key, conditional on the key's version if the commands read it.
    var singleChange: EntryUpdate? {
        guard var update = copies[0].change(ofKey: keys[0]) else { return nil }
        update.condition =
            copies[0].isRead ? copies[0].original.map { .ifVersion($0) } ?? .ifAbsent : .always
        return update
    }

    /// Prepares for a commit at several primaries, none of which can decline when a key expires while it is locked.
    mutating func prepareForSeveralPrimaries() {
        // Key locks expire in less than 2 s with the default write timeout of any profile.
        let end = now + .seconds(2)
        for index in copies.indices {
            copies[index].detach(ofKey: keys[index], ifOriginalExpiresBy: end, at: now)
        }
    }

    /// The updates that commit this workspace.
    var changes: [ScriptRunner.Change] {
        keys.indices.compactMap { index in
            copies[index].change(ofKey: keys[index]).map { .init(index: index, update: $0) }
        }
    }

    /// The current entries of those of `names` that were fetched; the version of a changed one is only a placeholder.
    func entries(of names: Set<[UInt8]>) -> [(name: [UInt8], entry: FoundEntry?)] {
        zip(keys, copies).filter { names.contains($0.0) }.map { ($0, $1.current) }
    }

    /// Returns the versions that must be unchanged for the ``changes`` to commit: those of the watched keys and of the keys that were read.
    func requirements(watching watched: [SlotTransaction.Requirement]) -> [SlotTransaction.Requirement] {
        let watchedKeys = Set(watched.map(\.key))
        return watched
            + zip(keys, copies).filter { $1.isRead && !watchedKeys.contains($0) }.map {
                SlotTransaction.Requirement(key: $0, version: $1.original)
            }
    }
}
