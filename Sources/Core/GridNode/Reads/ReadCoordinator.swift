import GridCollections
import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
import GridWire

/// Runs the users' reads that other owners answer, with hedging, read levels and read repair.
///
/// Most reads travel in a ``RequestBatch``, and come here only when the nearest owner holds nothing yet, takes long or is out of reach.
struct ReadCoordinator: ~Copyable {
    typealias Key = GenerationalTable<Read>.Key

    /// What a user wants to read.
    struct Query: Sendable {
        let id: OperationID
        let key: [UInt8]
        var level = ReadLevel.one
        /// What the user needs of the value.
        var part = ValuePart.whole
        /// The oldest version that the read may return.
        var floor: Version?
        /// A recent write of this node; all owners are asked for it before the read answers with anything older.
        var ownWrite: Version?
        /// Whether the primary has failed to answer, so that any owner may; the read is then a miss if `ownWrite` was evicted.
        var isDegraded = false
        /// Whether only the primary is sure to have a write that the read must see, such as a recent one of this node.
        var needsPrimary = false
        /// Whether the read inspects the copy of one owner for an operator, and so also reports a deleted entry.
        var isInspection = false
        /// Whether the owner is to send an invalidation when the key changes.
        var wantsInvalidation = false
        var size = RequestSize.ignored
        var trace: TraceContext?

        /// The oldest version that answers the read.
        var oldestVersion: Version? { ownWrite.map { max($0, floor ?? .least) } ?? floor }

        /// Makes the read see what this node has written: a majority or a floor alone may miss it.
        mutating func includeOwnWrites(at replica: Replica, _ wall: WallTime) {
            let (key, writes) = (key, replica.recentWrites)
            let fingerprint = replica.fingerprint(of: key.span)
            ownWrite = writes.exactVersion(ofKey: key.span, fingerprint, at: replica, wall)
            switch writes.requirement(ofKey: key.span, fingerprint, at: replica, wall) {
            case .nothing: break
            case .atLeast(let version): needsPrimary = version != ownWrite
            case .primary: needsPrimary = true
            }
        }
    }

    struct Read: Sendable {
        var query: Query
        let slot: KeySlot
        /// The ownership that the read's node indexes refer to.
        var ownership: Ownership
        let historyCheckRevision: UInt32
        /// `nil` only before the read has started, and while `advance` works on the operation.
        var operation: ReadOperation?
        var requests: [PeerRequest.Key] = []
        /// A write of concern `local` of this node that had not reached every owner when the read began.
        var carried: StoredForm?
        /// The length of each version of which an answer holds only the part that was asked for.
        var wholeByteCounts: [(version: Version, count: Int)] = []
        /// The length of what this node holds, if that is too large for a first attempt.
        var withheldByteCount: Int?

        mutating func note(_ answer: ReplicaAnswer, wholeByteCount: Int?) {
            guard let wholeByteCount, let form = answer.form else { return }
            wholeByteCounts.append((form.metadata.version, wholeByteCount))
        }

        /// The length of the value if `form` is only a part of it.
        func wholeByteCount(ifPart form: StoredForm) -> Int? {
            guard case .raw = form.metadata.encoding else { return nil }
            return wholeByteCounts.first {
                $0.version == form.metadata.version && $0.count != form.bytes.count
            }?.count
        }
    }

    private enum Task: Sendable {
        case expire
        case hedge
        /// A hedge that is not charged to the ``RetryBudget``, because an owner has yet to receive the slot.
        case hurry
        /// Asks again the members that have answered that they are not owners.
        case askStrangers
        /// Checks whether the primary is silent.
        case supervisePrimary
        /// Asks the primary, whose connection had no room.
        case askPrimary(UInt16)
        /// Restarts a read whose owners have left, once there was time to place the slots anew.
        case beginAgain
    }

    /// A read keeps a copy of this node's own value while it waits, so a longer one has to be admitted by its size.
    private static let largestOwnByteCount = 16 << 10

    private let replica: Replica
    private let configuration: DataPlaneConfiguration
    private var reads = GenerationalTable<Read>()
    private var timetable = Timetable<(key: Key, task: Task)>()
    private var hedging: HedgeDelays
    private var repair: ReadRepair

    init(replica: Replica, configuration: DataPlaneConfiguration) {
        self.replica = replica
        self.configuration = configuration
        hedging = HedgeDelays(configuration)
        repair = ReadRepair(replica: replica, countPerSecond: configuration.readRepairsPerSecond)
    }

    var count: Int { reads.count }

    var nextDeadline: Instant { timetable.next }

    mutating func ownershipChanged(to ownership: Ownership) { hedging.ownershipChanged(to: ownership) }

    /// After how long another owner is asked as well, for the reads of a batch of `count` requests.
    func hedgeDelay(of node: UInt16, count: Int, in ownership: Ownership) -> Duration {
        hedging.delay(ofBatchTo: node, count: count, ownership)
    }

    /// Records how long a member took to answer a ``RequestBatch``.
    mutating func noteAnswer(of node: UInt16, in ownership: Ownership, after time: Duration) {
        hedging.noteAnswer(of: node, in: ownership, after: time)
    }

    // MARK: Events

    /// Begins a read; its answer is a ``CompletedOperation``.
    ///
    /// The `avoided` member has been waited for in vain, and is asked last.
    mutating func begin(
        _ query: Query, under ownership: Ownership, until end: Instant, avoiding avoided: NodeAddress? = nil,
        over rpc: inout PeerRPC, at now: Moment
    ) {
        let slot = KeySlot(of: query.key.span)
        var read = Read(
            query: query, slot: slot, ownership: ownership,
            historyCheckRevision: replica.historyCheck.revision)
        var operation = operation(
            for: &read, avoiding: avoided, hasTime: now.instant < end, over: rpc, at: now)
        if let byteCount = read.withheldByteCount {
            return rpc.postpone(query.id, as: RequestSize(byteCount: byteCount))
        }
        let first = operation.start()
        read.operation = operation
        if replica.recentWrites.hasUnordered(in: slot, at: now.wall) {
            read.carried = ownership.otherOwners(of: slot)
                .compactMap { ownership.outboxes[Int($0)]?.carriedForm(of: query.key) }
                .filter { $0.metadata.version.origin == replica.origin }
                .max { $0.metadata.version < $1.metadata.version }
        }
        let key = reads.insert(read)
        timetable.add((key, .expire), at: end)
        if operation.missingOwner != nil {
            timetable.add((key, .supervisePrimary), at: now.instant + configuration.probeDelay)
        }
        if rpc.spansZones, ownership.owns(slot), !replica.isSynced(slot) {
            timetable.add((key, .hurry), at: now.instant)
        } else {
            timetable.add((key, .hedge), at: now.instant + hedging.delay(after: first, ownership))
        }
        perform(first, of: key, over: &rpc, at: now)
    }

    /// Begins a read that the primary has not answered.
    mutating func begin(degraded: DegradedRead, over rpc: inout PeerRPC, at now: Moment) {
        let forwarded = degraded.forwarded
        guard case .user(let id) = forwarded.client else { return }
        let ownership = replica.ownership
        let primary = ownership.table.primary(of: forwarded.slot).map { ownership.addresses[Int($0)] }
        let avoided = primary.flatMap { rpc.isSilent($0, at: now) ? $0 : nil }
        var written = replica.recentWrites.exactVersion(
            ofKey: forwarded.operation.key.span, at: replica, now.wall)
        // A congested link can be silent too, so the read insists on the primary's write at first. After three times the silence
        // limit it accepts any owner's answer, because reads must not fail for longer than writes do.
        if let avoided, let start = rpc.links.probeStart(at: avoided),
            start + configuration.silenceLimit * 3 <= now.instant,
            written?.origin == ownership.primaryOrigin(of: forwarded.slot)
        {
            written = nil
        }
        let query = Query(
            id: id, key: forwarded.operation.key, part: forwarded.options.part, ownWrite: written,
            isDegraded: true, needsPrimary: degraded.needsPrimary,
            wantsInvalidation: forwarded.options.wantsInvalidation, size: forwarded.size,
            trace: forwarded.trace)
        begin(query, under: ownership, until: forwarded.endsAt, avoiding: avoided, over: &rpc, at: now)
    }

    /// Begins to read what one member holds; nobody else is asked, and nothing is repaired.
    mutating func inspect(
        _ query: Query, at node: UInt16, in ownership: Ownership, over rpc: inout PeerRPC, at now: Moment
    ) {
        guard node != ownership.localIndex else {
            let form = replica.answer(forKey: query.key.span, in: KeySlot(of: query.key.span)).form
            let answer = form.map { inspectionAnswer(from: $0, ofKey: query.key.span, at: now.wall) }
            return rpc.complete(query.id, with: answer ?? .missing)
        }
        var operation = ReadOperation(required: 1, owners: [node], others: [])
        let first = operation.start()
        let key = reads.insert(
            Read(
                query: query, slot: KeySlot(of: query.key.span), ownership: ownership,
                historyCheckRevision: replica.historyCheck.revision, operation: operation))
        timetable.add((key, .expire), at: now.instant + configuration.readTimeout)
        perform(first, of: key, over: &rpc, at: now)
    }

    /// Reads the answer of a node that was asked at `sentAt`.
    mutating func receive(
        _ reader: inout WireReader, from node: UInt16, sentAt: Instant, for key: Key, over rpc: inout PeerRPC,
        at now: Moment
    ) throws(WireError) {
        let answer = try reader.readReplicaAnswer()
        let isOwner = try reader.readOwnerMark() || replica.isAheadOfPeers
        // Only an old entry comes with marks of the partition history.
        let marks = try reader.readMarks()
        if reader.remainingByteCount > 0 {
            let byteCount = try reader.readCount(of: "value", maximum: Int(UInt32.max))
            _ = reads.update(key) { $0.note(answer, wholeByteCount: byteCount) }
        }
        guard let (ownership, slot) = reads.read(key, { ($0.ownership, $0.slot) }) else { return }
        guard marks.isEmpty || replica.historyCheck.trusts(marks) else {
            return fail(node, for: key, over: &rpc, at: now)
        }
        hedging.noteAnswer(of: node, in: ownership, after: now.instant.elapsed(since: sentAt))
        // Between zones there is no time to ask the members in turn for a slot that is not synced.
        if rpc.spansZones, answer == .nothing(isSynced: false) {
            timetable.add((key, .hurry), at: now.instant)
        }
        // A former owner is expected to answer that it is not an owner, so only a present one is asked again.
        if !isOwner, ownership.table.owns(node, slot) {
            let isCurrent = ownership === replica.ownership
            if isCurrent { rpc.effects.dissenter = ownership.addresses[Int(node)] }
            timetable.add(
                (key, .askStrangers), at: now.instant + (isCurrent ? configuration.hedgeDelay : .zero))
        }
        advance(key, over: &rpc, at: now) { $0.receive(answer, from: node, isOwner: isOwner) }
    }

    /// Ends a read that a peer has postponed; returns `false` if the read did not allow that.
    mutating func postpone(_ key: Key, byteCount: Int, over rpc: inout PeerRPC) -> Bool {
        guard let size = reads.read(key, { $0.query.size }), size.postponability != .never,
            let id = end(key, over: &rpc)
        else {
            return false
        }
        rpc.postpone(id, as: size.postponed(byteCount: byteCount))
        return true
    }

    /// Handles a node that was asked and cannot answer.
    mutating func fail(_ node: UInt16, for key: Key, over rpc: inout PeerRPC, at now: Moment) {
        advance(key, over: &rpc, at: now) { $0.fail(node) }
    }

    mutating func reachedDeadline(over rpc: inout PeerRPC, at now: Moment) {
        while let (key, task) = timetable.takeDue(at: now.instant) {
            switch task {
            case .hedge: hedge(key, over: &rpc, at: now)
            case .hurry: advance(key, over: &rpc, at: now) { $0.hedge() }
            case .askStrangers: askStrangers(of: key, over: &rpc, at: now)
            case .supervisePrimary: supervisePrimary(of: key, over: &rpc, at: now)
            case .askPrimary(let node):
                guard reads.read(key, { $0.operation?.awaitedNodes.contains(node) }) == true else { continue }
                perform(.ask([node]), of: key, over: &rpc, at: now)
            case .beginAgain: beginAgain(key, over: &rpc, at: now)
            case .expire:
                guard let read = reads[key], let progress = read.operation?.progress else { continue }
                let owners = Array(read.ownership.table.owners(of: read.slot))
                // The error lists the silent members in placement order, not in the order in which they were asked.
                let silent =
                    owners.filter(progress.silent.contains) + progress.silent.filter { !owners.contains($0) }
                let failure = OperationFailure.timedOut(
                    answered: progress.answered, required: progress.required,
                    silent: read.ownership.nodes(silent))
                complete(key, with: .failed(failure), over: &rpc)
            }
        }
    }

    // MARK: Steps

    /// Makes the state machine of a read, with the members to ask under the read's ownership.
    private func operation(
        for read: inout Read, avoiding avoided: NodeAddress? = nil, hasTime: Bool = true,
        over rpc: borrowing PeerRPC,
        at now: Moment
    )
        -> ReadOperation
    {
        let (ownership, slot, level) = (read.ownership, read.slot, read.query.level)
        let localIndex = ownership.owns(slot) ? ownership.localIndex : nil
        let required = level.requiredAnswers(ownerCount: ownership.table.ownerCount)
        // If one answer is enough, this node's own memory has been read already.
        let countsAsRead = localIndex != nil && (required > 1 || avoided != nil)
        let (key, isFirstAttempt) = (read.query.key, read.query.size.isUnknown && read.operation == nil)
        let held = PartialAnswer(
            read.query.part, ofKey: key.span, in: slot, at: replica, countsAsRead: countsAsRead, at: now.wall
        ) { isFirstAttempt && $0 > Self.largestOwnByteCount }
        let own = held.answer
        read.withheldByteCount = held.withheldByteCount
        read.note(own, wholeByteCount: held.wholeByteCount)
        var owners = ownership.nearestOwners(of: slot)
        // Stalled or avoided owners go last, unless the read has no time left: its timeout must name the member
        // that it waited for.
        for _ in owners.indices.dropFirst() where hasTime {
            let address = ownership.addresses[Int(owners[0])]
            guard address == avoided || rpc.isStalled(address, at: now) else { break }
            owners.append(owners.removeFirst())
        }
        // A majority need not include the only owner that is sure to have every acknowledged write.
        let needsPrimary =
            read.query.needsPrimary
            || replica.readsFromPrimary && (required > 1 || read.query.floor != nil)
        let primary = (needsPrimary ? ownership.ordering.primary(of: slot) : nil).flatMap {
            rpc.isSilent(ownership.addresses[Int($0)], at: now) ? nil : $0
        }
        return ReadOperation(
            required: required, demandsOwners: level.demandsOwners, floor: read.query.oldestVersion,
            owners: owners,
            others: ownership.bystanders(of: slot, limit: configuration.maximumBystanderCount),
            awaiting: primary, local: localIndex.map { ($0, own) },
            leftover: localIndex == nil ? own.form : nil)
    }

    /// Applies one event to the operation of a read, and performs the step that results.
    private mutating func advance(
        _ key: Key, over rpc: inout PeerRPC, at now: Moment,
        _ event: (inout ReadOperation) -> ReadOperation.Step
    ) {
        // The operation is moved out of the table, because a second reference would make its arrays be copied.
        guard var operation = reads.update(key, { $0.operation.take() }) ?? nil else { return }
        let step = event(&operation)
        _ = reads.update(key) { $0.operation = operation }
        perform(step, of: key, over: &rpc, at: now)
    }

    private mutating func perform(
        _ step: ReadOperation.Step, of key: Key, over rpc: inout PeerRPC, at now: Moment
    ) {
        switch step {
        case .wait:
            return
        case .finished(let outcome):
            finish(key, with: outcome, over: &rpc, at: now)
        case .ask(let nodes):
            guard let (query, ownership) = reads.read(key, { ($0.query, $0.ownership) }) else { return }
            for node in nodes where reads.contains(key) {
                let request = rpc.ask(
                    ownership.addresses[Int(node)], kind: DataKind.read, purpose: .read(key, node: node),
                    tracedBy: query.trace, at: now
                ) { writer in
                    writer.writeCountedBytes(query.key.span)
                    writer.write(UInt8(query.wantsInvalidation ? 1 : 0))
                    let postponability = query.size.postponability
                    if !query.part.isWhole || postponability != .never { writer.write(query.part) }
                    if postponability != .never { writer.write(postponability.rawValue) }
                }
                if let request {
                    rpc.zone(at: ownership.addresses[Int(node)])?.count(readCount: 1, writeCount: 0)
                    _ = reads.update(key) { $0.requests.append(request) }
                } else if reads.read(key, { $0.operation?.missingOwner == node }) == true,
                    rpc.mayAnswer(ownership.addresses[Int(node)], at: now)
                {
                    timetable.add((key, .askPrimary(node)), at: now.instant + configuration.probeDelay / 10)
                } else {
                    fail(node, for: key, over: &rpc, at: now)
                }
            }
        }
    }

    /// Asks one more owner if the budget allows it, or if a member that was asked has stalled; otherwise it waits a little longer.
    private mutating func hedge(_ key: Key, over rpc: inout PeerRPC, at now: Moment) {
        guard let (awaited, ownership) = reads.read(key, { ($0.operation?.awaitedNodes ?? [], $0.ownership) })
        else { return }
        let addresses = awaited.map { ownership.addresses[Int($0)] }
        for address in addresses { rpc.probe(address, at: now) }
        let member = ownership.nodes(awaited).first
        guard
            rpc.mayRetry(causedBy: member, at: now)
                || addresses.contains(where: { rpc.isStalled($0, at: now) })
        else {
            return timetable.add((key, .hedge), at: now.instant + configuration.probeDelay / 2)
        }
        rpc.retries.spend(retryCount: 1, causedBy: member)
        advance(key, over: &rpc, at: now) { $0.hedge() }
    }

    /// Stops waiting for the primary if it is silent, and otherwise probes it and checks again later.
    private mutating func supervisePrimary(of key: Key, over rpc: inout PeerRPC, at now: Moment) {
        guard let read = reads[key], let primary = read.operation?.missingOwner else { return }
        let address = read.ownership.addresses[Int(primary)]
        guard !rpc.isSilent(address, at: now) else {
            return advance(key, over: &rpc, at: now) { $0.stopAwaiting() }
        }
        rpc.probe(address, at: now)
        timetable.add((key, .supervisePrimary), at: now.instant + configuration.probeDelay / 2)
    }

    /// Asks again the members that denied being owners, or restarts the read if the placement has changed.
    private mutating func askStrangers(of key: Key, over rpc: inout PeerRPC, at now: Moment) {
        guard let read = reads[key], read.operation?.hasStrangers == true else { return }
        if read.ownership === replica.ownership {
            advance(key, over: &rpc, at: now) { $0.askStrangers() }
        } else {
            beginAgain(key, over: &rpc, at: now)
        }
    }

    /// Begins a read again under the present ownership, with the same deadline.
    private mutating func beginAgain(_ key: Key, over rpc: inout PeerRPC, at now: Moment) {
        let ownership = replica.ownership
        guard var read = reads[key], ownership.table.ownerCount > 0 else { return }
        for request in exchange(&read.requests, with: []) { rpc.take(request) }
        read.ownership = ownership
        var operation = operation(for: &read, over: rpc, at: now)
        let first = operation.start()
        read.operation = operation
        reads[key] = read
        timetable.add((key, .hedge), at: now.instant + hedging.delay(after: first, ownership))
        if operation.missingOwner != nil {
            timetable.add((key, .supervisePrimary), at: now.instant + configuration.probeDelay)
        }
        perform(first, of: key, over: &rpc, at: now)
    }

    private mutating func finish(
        _ key: Key, with outcome: ReadOperation.Outcome, over rpc: inout PeerRPC, at now: Moment
    ) {
        guard let (query, carried) = reads.read(key, { ($0.query, $0.carried) }) else { return }
        var outcome = outcome
        if let carried, carried.metadata.version >= query.oldestVersion ?? .least {
            switch outcome {
            case .newest(let form, _) where form.metadata.version >= carried.metadata.version: break
            case .newest, .nothing, .outdated: outcome = .newest(carried, stale: [])
            case .unreachable: break
            }
        }
        if let write = query.ownWrite, givesUp(write, after: outcome, of: key, over: rpc) {
            _ = reads.update(key) { $0.query.ownWrite = nil }
            return beginAgain(key, over: &rpc, at: now)
        }
        let answer: CacheAnswer
        switch outcome {
        case .newest(let form, let stale):
            let wholeByteCount = reads.read(key) { $0.wholeByteCount(ifPart: form) } ?? nil
            // A part of a value cannot repair a copy, so that is left to anti-entropy.
            if !stale.isEmpty, wholeByteCount == nil, let read = reads[key] {
                rpc.statistics.repairedCopyCount += repair.send(
                    form, to: stale, after: read, at: now, into: &rpc.effects)
            }
            answer =
                query.isInspection
                ? inspectionAnswer(from: form, ofKey: query.key.span, at: now.wall)
                : replica.answer(from: form, ofKey: query.key.span, at: now.wall).asPart(
                    ofByteCount: wholeByteCount)
        case .nothing:
            answer = .missing
        case .outdated where query.ownWrite != nil:
            answer = .missing
        case .outdated:
            answer = .failed(.outdated)
        case .unreachable(let answered, let required, let nodes):
            let unreachable = reads.read(key) { $0.ownership.nodes(nodes) } ?? []
            if !query.isInspection, replica.completeness.haveLeft(unreachable) {
                // A leave is known before its placement is published, and under the same one the read would fail again at once.
                guard reads.read(key, { $0.ownership === replica.ownership }) == false else {
                    return timetable.add((key, .beginAgain), at: now.instant + configuration.probeDelay / 10)
                }
                return beginAgain(key, over: &rpc, at: now)
            }
            answer = .failed(
                .ownersUnreachable(answered: answered, required: required, unreachable: unreachable))
        }
        complete(key, with: answer, over: &rpc)
    }

    /// Whether a read that has not found this node's write is repeated without it.
    ///
    /// A degraded read does so only if a fault, and not eviction, is the cause; an older value is then the right answer.
    private func givesUp(
        _ write: Version, after outcome: ReadOperation.Outcome, of key: Key, over rpc: borrowing PeerRPC
    ) -> Bool {
        switch outcome {
        case .newest:
            return false
        case _ where reads.read(key, { $0.query.isDegraded }) == false:
            return true
        case .nothing, .outdated:
            let ownership = replica.ownership
            // A process that has restarted keeps its origin, and its epoch is the time of its start.
            guard let writer = ownership.member(withOrigin: write.origin),
                writer.epoch <= write.timestamp.wall.milliseconds
            else { return true }
            // This node stamps a write of concern `local` itself, but only the owners hold it.
            guard write.origin == replica.origin, write.timestamp < ownership.placedAt,
                let slot = reads.read(key, { $0.slot })
            else { return false }
            return ownership.departedOwners(of: slot).contains {
                !replica.completeness.hasLeft(OriginTag(of: $0))
            }
        case .unreachable(_, _, let nodes):
            // A connection that is merely full will bring the write.
            let addresses = reads.read(key) { read in nodes.map { read.ownership.addresses[Int($0)] } } ?? []
            return !addresses.contains { rpc.links.isConnected(to: $0) }
        }
    }

    private mutating func complete(_ key: Key, with answer: CacheAnswer, over rpc: inout PeerRPC) {
        if let id = end(key, over: &rpc) { rpc.complete(id, with: answer) }
    }

    private mutating func end(_ key: Key, over rpc: inout PeerRPC) -> OperationID? {
        guard let read = reads.remove(key) else { return nil }
        for request in read.requests { rpc.take(request) }
        timetable.skip { [reads] in !reads.contains($0.key) }
        return read.query.id
    }

    /// Makes the answer to an inspection, which also reports a deleted or expired entry.
    private func inspectionAnswer(from form: StoredForm, ofKey key: Span<UInt8>, at wall: WallTime)
        -> CacheAnswer
    {
        let metadata = form.metadata
        guard !metadata.isLive(at: wall) else { return replica.answer(from: form, ofKey: key, at: wall) }
        return .found(
            FoundEntry(value: [], version: metadata.version, expiry: metadata.expiry, isRemoved: true))
    }
}
