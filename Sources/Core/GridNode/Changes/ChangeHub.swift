package import GridCollections
package import GridDeterminism
package import GridReplication
package import GridVersioning

/// Serves all watchers of one member with one query to the owners at a time, in bounded memory.
///
/// Watchers that keep up share one position, and the rounds that fetch from it. A watcher that resumes, or whose buffer was full,
/// gets rounds from its own position until it has caught up. So a change is lost only when an owner's log no longer has it, and
/// the watcher then gets a gap.
///
///     while let question = hub.nextQuestion(at: wall) { wake(hub.receive(ask(question))) }
package struct ChangeHub: Sendable {
    package typealias Key = GenerationalTable<ChangeWatcher>.Key

    private struct Round: Sendable {
        /// The watchers that this round lets catch up; empty in a shared round.
        let laggards: [Key]
        /// The watchers whose interests this round registers, in the order of the registrations.
        let registered: [Key]
    }

    /// The hub asks the owners this often even without a nudge, which also detects silent owners.
    package static let heartbeat = Duration.seconds(1)
    private static let maximumByteCount = 32 << 20
    private static let renewalInterval = ChangeLog.interestLifetime / 5
    /// A position further ahead of the clock than this cannot come from this cluster.
    private static let greatestLead = Duration.seconds(60)

    /// How much memory the buffers take.
    package private(set) var byteCount = 0

    private var watchers = GenerationalTable<ChangeWatcher>()
    private var topics = OrderedKeyMap<[Key]>()
    /// The union of the length bits and mask bits of all interests since the last renewal.
    private var (lengths, mask): (UInt64, UInt64) = (0, 0)
    private var ready: [Key] = []
    private var unregistered: [Key] = []
    private var live: (cursor: Version, count: Int)?
    private var round: Round?
    private var (isNudged, wasLastShared) = (false, false)
    private var (sharedAt, renewedAt) = (WallTime(milliseconds: 0), WallTime(milliseconds: 0))
    /// Whether an owner has been silent since the last shared round that all answered.
    private var wasPartial = false
    private var owners: UInt64 = 0
    /// The waiting watchers that have received something, and are to be woken.
    private var woken: [Key] = []

    package init() {}

    package var count: Int { watchers.count }

    // MARK: Consumers

    /// Adds a watcher of the changes after `position`, or after its first round; `nil` when there are too many.
    package mutating func add(_ filter: ChangeFilter, after position: Version?) -> Key? {
        guard watchers.count < ChangeQuestion.maximumWatcherCount else { return nil }
        let (key, topic) = (
            watchers.insert(ChangeWatcher(filter, after: position)), filter.interest.rawValue.keyBytes
        )
        var keys = topics.removeValue(forKey: topic) ?? []
        keys.append(key)
        topics.updateValue(keys, forKey: topic)
        (lengths, mask) = (lengths | filter.interest.lengthBit, mask | filter.interest.bit)
        ready.append(key)
        unregistered.append(key)
        return key
    }

    package mutating func remove(_ key: Key) {
        move(key, to: .paused)
        guard var watcher = watchers.remove(key) else { return }
        while let record = watcher.popFirst() { byteCount -= record.byteCount }
        let topic = watcher.filter.interest.rawValue.keyBytes
        var keys = topics.removeValue(forKey: topic) ?? []
        keys.removeAll { $0 == key }
        if !keys.isEmpty { topics.updateValue(keys, forKey: topic) }
    }

    /// The position at which a watcher began; `nil` until the owners log its changes.
    package func start(of key: Key) -> Version? { watchers.read(key) { $0.start } ?? nil }

    /// Whether an owner had no room for the watcher's interest; such a watcher gets no more changes.
    package func isRefused(_ key: Key) -> Bool { watchers.read(key) { $0.phase == .refused } ?? false }

    /// The watcher's next change; if there is none, ``receive(_:)`` returns the watcher as soon as it has one.
    package mutating func take(for key: Key) -> ChangeRecord? {
        let record = watchers.update(key) { watcher in
            let record = watcher.popFirst()
            watcher.isWaiting = record == nil
            return record
        }
        if let record = record ?? nil {
            byteCount -= record.byteCount
            return record
        }
        if watchers.read(key, { $0.phase }) == .paused { move(key, to: .ready) }
        return nil
    }

    // MARK: Rounds

    /// Records that an owner has new changes.
    package mutating func nudge() { isNudged = true }

    /// What to ask the owners now; `nil` while nothing is due or a question is open.
    package mutating func nextQuestion(at wall: WallTime) -> ChangeQuestion? {
        guard round == nil else { return nil }
        ready.removeAll { [watchers] in watchers.read($0) { $0.phase } != .ready }
        let isSharedDue = live != nil && (isNudged || wall < sharedAt || sharedAt + Self.heartbeat <= wall)
        guard isSharedDue || !ready.isEmpty else { return nil }
        if wall < renewedAt || renewedAt + Self.renewalInterval <= wall { renewAll(at: wall) }
        wasLastShared = isSharedDue && (ready.isEmpty || !wasLastShared)
        var question = ChangeQuestion(
            after: live?.cursor, mask: mask, listens: wasLastShared, registrations: [])
        let laggards = wasLastShared ? [] : exchange(&ready, with: [])
        if wasLastShared {
            (isNudged, sharedAt) = (false, wall)
        } else {
            question.after = laggards.compactMap { watchers[$0]?.cursor }.min()
            question.mask = laggards.reduce(0) { $0 | (watchers[$1]?.filter.interest.bit ?? 0) }
            for key in laggards { move(key, to: .catchingUp) }
        }
        let registered = exchange(&unregistered, with: []).filter(watchers.contains)
        question.registrations = registered.compactMap { key in
            watchers.read(key) { .init($0.filter.interest, wantsValues: $0.filter.wantsValues) }
        }
        round = Round(laggards: laggards, registered: registered)
        return question
    }

    /// Takes the answer to the open question, or `nil` if that has failed; returns the watchers that are to be woken.
    package mutating func receive(_ page: ChangePage?) -> [Key] {
        guard let round = round.take() else { return [] }
        guard let page, exchange(&owners, with: page.owners) == page.owners else {
            // The query failed or the owners have changed; register every interest again, because a new owner knows none.
            unregistered = watchers.keys
            for key in round.laggards { move(key, to: .ready) }
            isNudged = true
            return []
        }
        if page.isPartial { unregistered += round.registered }
        for (key, since) in zip(round.registered, page.loggedSince) {
            guard let since else {
                move(key, to: .refused)
                woken.append(key)
                continue
            }
            if cursor(of: key).map({ $0.timestamp < since }) == true { lose(key, in: page) }
        }
        let phase: ChangeWatcher.Phase = round.laggards.isEmpty ? .live : .catchingUp
        if page.isPartial || wasPartial || page.droppedMask != 0 || phase == .catchingUp {
            for key in served(in: round) where hasLoss(key, in: page) { lose(key, in: page) }
        }
        wasPartial = page.isPartial || wasPartial && phase != .live
        for record in page.records {
            let keys = record.kind == .gap ? served(in: round) : keys(watching: record.key)
            for key in keys { offer(record, to: key, in: phase) }
        }
        if phase == .live, let cursor = live?.cursor {
            live?.cursor = max(cursor, page.end)
            if page.end < page.present { isNudged = true }
        }
        for key in round.laggards { finishCatchingUp(key, with: page) }
        return exchange(&woken, with: [])
    }

    // MARK: Private

    private mutating func renewAll(at wall: WallTime) {
        (unregistered, renewedAt, lengths, mask) = (watchers.keys, wall, 0, 0)
        for interest in unregistered.compactMap({ watchers[$0]?.filter.interest }) {
            (lengths, mask) = (lengths | interest.lengthBit, mask | interest.bit)
        }
    }

    private func served(in round: Round) -> [Key] {
        round.laggards.isEmpty
            ? watchers.keys.filter { watchers.read($0) { $0.phase } == .live } : round.laggards
    }

    private func keys(watching key: [UInt8]) -> [Key] {
        var keys: [Key] = []
        ChangeInterest.forEach(matching: key.span, lengths: lengths) {
            keys += topics[$0.rawValue.keyBytes] ?? []
        }
        return keys
    }

    private func cursor(of key: Key) -> Version? {
        guard let (phase, own) = watchers.read(key, { ($0.phase, $0.cursor) }), let own else { return nil }
        return phase == .live ? max(own, live?.cursor ?? own) : own
    }

    private func hasLoss(_ key: Key, in page: ChangePage) -> Bool {
        guard let cursor = cursor(of: key), let bit = watchers.read(key, { $0.filter.interest.bit }) else {
            return page.isPartial
        }
        return page.isPartial || watchers.read(key, { $0.cursor?.isOpenGap }) == true
            || page.droppedMask & bit != 0 && cursor.timestamp <= page.droppedUpTo
            || cursor.timestamp.wall > page.askedAt.wall + Self.greatestLead
    }

    /// Tells a watcher of a gap, however full its buffer is.
    private mutating func lose(_ key: Key, in page: ChangePage) {
        append(ChangeRecord(gapAt: page.gapPosition), to: key)
    }

    private mutating func offer(_ record: ChangeRecord, to key: Key, in phase: ChangeWatcher.Phase) {
        let isOverLimit = byteCount >= Self.maximumByteCount
        let hasRoom = watchers.read(key) { watcher -> Bool? in
            guard watcher.phase == phase, record.kind == .gap || watcher.filter.matches(record.key) else {
                return nil
            }
            return isOverLimit
                ? watcher.isWaiting : watcher.bufferedCount < ChangeWatcher.maximumBufferedCount
        }
        guard let hasRoom = hasRoom ?? nil, let cursor = cursor(of: key), cursor < record.position else {
            return
        }
        guard !hasRoom else { return append(record, to: key) }
        _ = watchers.update(key) { $0.cursor = max(cursor, record.position.predecessor) }
        move(key, to: .paused)
    }

    private mutating func append(_ record: ChangeRecord, to key: Key) {
        let appended = watchers.update(key) { ($0.append(record), exchange(&$0.isWaiting, with: false)) }
        guard let (grownByteCount, wasWaiting) = appended else { return }
        byteCount += grownByteCount
        if wasWaiting { woken.append(key) }
    }

    private mutating func finishCatchingUp(_ key: Key, with page: ChangePage) {
        if start(of: key) == nil {
            _ = watchers.update(key) { $0.start = $0.token ?? page.gapPosition }
            woken.append(key)
        }
        guard watchers.read(key, { $0.phase }) == .catchingUp else { return }
        let cursor = max(cursor(of: key) ?? page.present, page.end)
        if !page.isPartial { _ = watchers.update(key) { $0.cursor = cursor } }
        guard cursor >= live?.cursor ?? cursor else {
            return move(key, to: watchers.read(key) { $0.isWaiting } == true ? .ready : .paused)
        }
        live = live ?? (cursor, 0)
        move(key, to: .live)
        isNudged = true
    }

    private mutating func move(_ key: Key, to phase: ChangeWatcher.Phase) {
        guard let former = watchers.read(key, { $0.phase }), former != .refused else { return }
        _ = watchers.update(key) { $0.phase = phase }
        live?.count += (phase == .live ? 1 : 0) - (former == .live ? 1 : 0)
        if live?.count == 0 { live = nil }
        if phase == .ready { ready.append(key) }
    }
}

extension ChangePage {
    /// The position up to which a gap in this page reaches.
    fileprivate var gapPosition: Version {
        isPartial ? Version(timestamp: askedAt, origin: .ofOpenGap) : present
    }
}

extension Version {
    /// Whether an owner was silent at this position.
    ///
    /// That owner's clock may be behind the position, so it may yet log changes before it. The hub therefore repeats the gap when
    /// all owners have answered.
    fileprivate var isOpenGap: Bool { origin == .ofOpenGap }
}

extension OriginTag {
    fileprivate static var ofOpenGap: OriginTag { OriginTag(rawValue: .max - 1) }
}

extension UInt64 {
    /// The number as a key of an ``GridCollections/OrderedKeyMap``.
    fileprivate var keyBytes: [UInt8] { (0..<8).map { UInt8(truncatingIfNeeded: self >> (8 * $0)) } }
}
