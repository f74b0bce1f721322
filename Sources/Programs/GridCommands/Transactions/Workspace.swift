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
    private var indices = OrderedKeyMap<Int>()
    /// The number of the innermost open checkpoint, or 0, and the copies as they were before their first use in each open one.
    private var checkpoint = 0
    private var checkpointCount = 0
    private var saved: [(index: Int, copy: EntryCopy)] = []
    private var changeCount: UInt64 = 0
    /// Keys that commands asked for without a copy being there; their entries are guessed, so that one run finds many.
    private(set) var missingKeys: [[UInt8]] = []
    private var guesses: KeyGuesses
    /// `nil` until the first listing, since few runs have one.
    private var listings: KeyListings?
    /// If not, a missing key is taken to be absent.
    var usesModels = false
    /// How many more commands may run on guesses; the budget grows with the arguments, keys and elements that the run has seen.
    private var guessCount: Int
    private var usedKeyCount = 0
    /// The most elements that one command has returned.
    private var longestItemCount = 0
    var findings: OptimisticTransactionResults
    /// What is to be published once the changes are made.
    private(set) var messages: [ChannelMessage] = []
    private var messageByteCount = 0
    /// What is left of an `EXEC` once the changes are made.
    var remainder: [Transaction.Remainder] = []
    /// The error of a script or a command that has exceeded a limit, which refuses its whole transaction.
    var refusal: CommandError?
    /// The journal of keyspace events; `nil` unless they are published.
    var events: EventJournal?
    /// The journal of reads; `nil` unless the client tracks what it reads.
    var reads: ReadJournal?

    /// Whether the run does not count, because something has to be fetched first.
    var isInterrupted: Bool { lacksAnswers || isTooLarge || room < 0 }

    /// Whether the commands have written too much, and would do so again in another run.
    var isOverfull: Bool { room < 0 && !lacksAnswers }

    private var lacksAnswers: Bool { !missingKeys.isEmpty || findings.lacksAnswers }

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
        _ keys: [[UInt8]], _ answers: [CacheAnswer], knowing findings: consuming OptimisticTransactionResults,
        mayDiverge: Bool,
        at now: WallTime, limitedBy configuration: borrowing SessionConfiguration
    ) {
        self.now = now
        maximumValueByteCount = configuration.limits.maximumBulkByteCount
        room = configuration.maximumReplyByteCount
        self.mayDiverge = mayDiverge
        self.keys = keys
        guesses = KeyGuesses(from: keys, answers)
        copies =
            answers.count == 1
            ? [EntryCopy(answers[0].entry, ofKey: keys[0], keepsEdits: true)]
            : (0..<min(keys.count, answers.count)).map {
                EntryCopy(answers[$0].entry, ofKey: keys[$0], keepsEdits: true)
            }
        guessCount = 64 + 8 * (keys.count + findings.count)
        self.findings = findings
        if keys.count > 8 { for index in keys.indices { indices.updateValue(index, forKey: keys[index]) } }
    }

    private func knownIndex(of key: [UInt8]) -> Int? {
        indices.isEmpty ? keys.firstIndex(of: key) : indices[key]
    }

    private mutating func index(of key: [UInt8]) -> Int {
        let index = knownIndex(of: key) ?? addMissing(key)
        if !exchange(&copies[index].isUsed, with: true) {
            usedKeyCount += 1
            guesses.noteUse(ofKeyAt: index)
        }
        if copies[index].checkpoint != checkpoint {
            if checkpoint != 0 { saved.append((index, copies[index])) }
            copies[index].checkpoint = checkpoint
        }
        return index
    }

    private mutating func addMissing(_ key: [UInt8]) -> Int {
        missingKeys.append(key)
        keys.append(key)
        copies.append(EntryCopy(guesses.entry(of: key), ofKey: key, keepsEdits: false))
        if keys.count > 8 {
            for index in indices.count..<keys.count { indices.updateValue(index, forKey: keys[index]) }
        }
        return keys.count - 1
    }

    /// Calls `body`, and undoes its changes if it throws; keys that it has read stay marked as read.
    mutating func atomically(_ body: (inout Workspace) throws(CommandError) -> Void) throws(CommandError) {
        let (savedCount, messageCount, byteCount, journals) = (
            saved.count, messages.count, messageByteCount, (events, reads)
        )
        checkpointCount += 1
        let outer = exchange(&checkpoint, with: checkpointCount)
        defer {
            checkpoint = outer
            if outer == 0 { saved.removeAll() }
        }
        do { try body(&self) } catch {
            messages.removeSubrange(messageCount...)
            (messageByteCount, (events, reads)) = (byteCount, journals)
            for case (let index, var copy) in saved[savedCount...].reversed() {
                (copy.isUsed, copy.isRead) = (copies[index].isUsed, copies[index].isRead)
                copies[index] = copy
            }
            throw error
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

    /// Allows for a command for every byte of a script's arguments, which may name keys and members.
    mutating func expectCommands(forByteCount byteCount: Int) { guessCount += byteCount }

    /// Counts a command of a script; returns `false` if the run must stop to fetch what is missing.
    mutating func admitsCommand(_ request: borrowing RESPRequest) -> Bool {
        if usesModels, request.count > 0 {
            guesses.beginCommand(named: request.span(at: 0))
        }
        guard isInterrupted else { return true }
        guessCount -= 1
        // A run at the primary stops at once, because the primary declines the script and need not discover further keys.
        return guessCount >= 0 && room >= 0 && !findings.isStuck && !findings.answersAtOnce
            && keys.count <= CrossSlotTransaction.maximumKeyCount
    }

    /// Answers as the cache would; `nil` when a primary has to be asked first.
    ///
    /// Of a read the command needs only `part`.
    mutating func answer(_ request: CacheRequest, part: ValuePart = .whole) -> CacheAnswer? {
        switch request {
        case .read(let key, _, _), .boundedRead(let key, _): return read(key, part: part)
        case .orderedRead(let key, _): return readWhole(key)
        case .update(let update, _): return apply(update)
        case .transaction(let transaction, _):
            let isPermitted = transaction.requirements.map {
                read($0.key, part: .nothing)?.entry?.version == $0.version
            }
            .allSatisfy { $0 }
            guard isPermitted else { return .decided(nil) }
            let answers = transaction.steps.compactMap { step in
                switch step {
                case .read(let key, _): read(key)
                case .update(let update): apply(update)
                }
            }
            return answers.count == transaction.steps.count ? .decided(answers) : nil
        }
    }

    private mutating func read(_ key: [UInt8], part: ValuePart = .whole) -> CacheAnswer? {
        let index = index(of: key)
        if !copies[index].isChanged { copies[index].isRead = true }
        if part == .whole, !copies[index].load(knowing: &findings) { return nil }
        guard var entry = copies[index].current else { return .missing }
        if let byteCount = entry.wholeByteCount {
            entry.value =
                copies[index].pieces(in: [part.range(inByteCount: byteCount)], knowing: &findings)[0].bytes
        }
        return .found(entry)
    }

    /// Narrows a search in a long string to the shortest prefix that holds the bit, or that has yet to be fetched.
    mutating func shortened(_ query: BitQuery, of key: [UInt8]) -> BitQuery {
        let index = index(of: key)
        guard let byteCount = copies[index].current?.wholeByteCount else { return query }
        return query.heads(inByteCount: byteCount).first { head in
            let bytes = read(key, part: head.part)?.entry?.value ?? []
            return findings.lacksBytes(of: key) || head.answer(from: bytes.span, ofByteCount: byteCount) >= 0
        } ?? query
    }

    /// Reads an entry including the elements of a collection; returns `nil` if they have to be fetched first.
    ///
    /// The answer is a failure only together with a ``refusal``.
    private mutating func readWhole(_ key: [UInt8]) -> CacheAnswer? {
        let (answer, index) = (read(key), index(of: key))
        guard var entry = answer?.entry, let kind = entry.kind else { return answer }
        copies[index].prepareDraft(of: kind, key: key, at: now)
        guard let flat = copies[index].draft.flatForm(knowing: &findings) else { return nil }
        guard !flat.isEmpty else {
            refusal = .collectionTooLargeToCopy
            return .failed(.outOfMemory)
        }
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
        let rule = update.rule
        if !copies[index].isChanged, !rule.isBlind { copies[index].isRead = true }
        if rule.readsValue, !rule.editsBits, !copies[index].load(knowing: &findings) { return nil }
        var (operand, label) = (update.operand, [UInt8]?.none)
        if rule.labelling != .none, let byteCount = EntryLabel.byteCount(beginning: operand.span) {
            label = Array(operand[..<byteCount])
            operand.removeFirst(byteCount)
        }
        changeCount += 1
        // This placeholder version only has to differ from every other version in the workspace.
        let version = Version(timestamp: HybridTimestamp(packed: changeCount), origin: OriginTag(rawValue: 0))
        var decision = UpdateDecision(
            rule, at: now,
            maximumValueByteCount: maximumValueByteCount)
        guard !rule.operates else {
            let held = copies[index].metadata
            let head = OperationHead(operand.span)
            if let change = decision.decide(
                head, held: held, isLive: held != nil, stamp: { version }), let head
            {
                guard let report = operate(head, operand, change, at: index) else { return nil }
                decision.conclude(report)
            }
            return .updated(decision.result)
        }
        let change = copies[index].decide(
            &decision, operand: operand, editsBits: rule.editsBits, as: version, knowing: &findings)
        room += copies[index].writtenByteCount
        copies[index].apply(change, newValue: operand)
        room -= copies[index].writtenByteCount
        if label != nil, decision.result.isApplied {
            // Only an entry with a label is stored although it has expired.
            let isPast = copies[index].current?.expiry.map { $0 <= now } ?? false
            if isPast { copies[index].current = nil } else { copies[index].current?.label = label }
        }
        // Such a string is committed whole.
        if copies[index].isOutline,
            copies[index].isScattered
                || !findings.answersAtOnce && copies[index].outlivesOriginal(expiringBy: lockEnd),
            !copies[index].load(knowing: &findings)
        {
            return nil
        }
        return .updated(decision.result)
    }

    private mutating func operate(
        _ head: OperationHead, _ operand: [UInt8], _ change: CollectionChange, at index: Int
    ) -> CollectionReport? {
        // A run on a guessed entry is never committed, so it need not record effects.
        let isGuessedAbsent = index >= keys.count - missingKeys.count && copies[index].current == nil
        if head.code == .replace || isGuessedAbsent {
            copies[index].replaceDraft(by: head.kind)
        } else {
            copies[index].prepareDraft(of: head.kind, key: keys[index], at: now)
        }
        let limit = maximumValueByteCount
        guard
            let (result, hasChanged) = copies[index].draft.carryOut(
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

    /// Makes what the members have listed, counted or drawn agree with the copies.
    mutating func amend(_ found: inout ClusterQueryResults, of clusterQuery: ClusterQuery) {
        var listings = self.listings.take() ?? KeyListings()
        let consulted = listings.amend(&found, of: clusterQuery, by: copies, of: keys, index: knownIndex)
        self.listings = listings
        for index in consulted where !copies[index].isChanged { copies[index].isRead = true }
    }

    /// Makes the commit depend on the keys that were only overwritten, too.
    mutating func requireUsedKeys() {
        for index in copies.indices where copies[index].isUsed { copies[index].isRead = true }
    }

    /// The update that commits a workspace of one key, conditional on the key's version if the commands read it.
    mutating func singleChange() -> EntryUpdate? {
        guard var update = copies[0].change(ofKey: keys[0]) else { return nil }
        update.condition =
            copies[0].isRead ? copies[0].original.map { .ifVersion($0) } ?? .ifAbsent : .always
        return update
    }

    /// When the locks of the commit will have ended: they last less than 2 s with the default write timeout of any profile.
    ///
    /// Those of many keys last longer.
    private var lockEnd: WallTime {
        now + .seconds(2) * Int(LockSpan(keyCount: keys.count, byteCount: 0).factor)
    }

    /// Prepares for a commit at several primaries, none of which can decline when a key expires while it is locked.
    mutating func prepareForSeveralPrimaries() {
        for index in copies.indices {
            copies[index].detach(ofKey: keys[index], ifOriginalExpiresBy: lockEnd, at: now)
        }
    }

    /// The updates that commit this workspace.
    mutating func changes() -> [ScriptRunner.Change] {
        keys.indices.compactMap { index in
            copies[index].change(ofKey: keys[index]).map { .init(index: index, update: $0) }
        }
    }

    /// The ``changes()`` as the steps of a transaction.
    mutating func steps() -> [SlotTransaction.Step] {
        keys.indices.compactMap { copies[$0].change(ofKey: keys[$0]).map(SlotTransaction.Step.update) }
    }

    /// The current entries of those of `names` that were fetched; the version of a changed one is only a placeholder.
    func entries(of names: Set<[UInt8]>) -> [(name: [UInt8], entry: FoundEntry?)] {
        zip(keys, copies).filter { names.contains($0.0) }.map { ($0, $1.current) }
    }

    /// Returns the versions that must be unchanged for the ``changes()`` to commit: those of the watched keys and of the keys that were read.
    func requirements(watching watched: [SlotTransaction.Requirement]) -> [SlotTransaction.Requirement] {
        let watchedKeys = Set(watched.map(\.key))
        var requirements = watched
        for index in copies.indices where copies[index].isRead && !watchedKeys.contains(keys[index]) {
            requirements.append(
                SlotTransaction.Requirement(key: keys[index], version: copies[index].original))
        }
        return requirements
    }
}
