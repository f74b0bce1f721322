import GridCollections
package import GridIdentity
package import GridPlacement

/// Finds the answer to a ``ClusterQuery``: whom to ask next, and what follows from the answers.
///
/// Members are asked one at a time. It performs no input or output.
///
/// A scan goes by member, since going slot by slot would take 16,384 requests.
package struct ClusterQueryOperation: Sendable {
    package enum Step: Hashable, Sendable {
        case ask(UInt16, MemberQuestion)
        case finished(ClusterQueryResults)
        /// Too many members are silent.
        case failed(silent: [UInt16])
    }

    /// The number of this node's keys per part above which a list splits the slots into more parts.
    private static let keyCountOfPart = 16_384

    /// The approximate limit on the total length of the keys in one result; the rest is left for the next call.
    private static let maximumByteCount = 64 << 20

    private let clusterQuery: ClusterQuery
    /// The slots that a list is limited to.
    private let share: SlotSet?
    private var table: PlacementTable
    /// The primaries of the share, ascending: others are asked in a thorough pass only.
    private var primaries: [UInt16]?
    private var position: KeyPosition
    private var findings = ClusterQueryResults()
    private var examinedCount = 0
    private var byteCount = 0
    /// How many members have answered or failed, where each is asked once.
    private var turnCount = 0
    private var silentMembers: [UInt16] = []

    /// Begins under a placement that has members; `localKeyCount` tells how large the cache is, about.
    package init(
        _ clusterQuery: ClusterQuery, of share: SlotSet? = nil, in table: PlacementTable, localKeyCount: Int
    ) {
        precondition(!table.members.isEmpty, "nobody can be asked for keys")
        self.clusterQuery = clusterQuery
        self.share = share
        self.table = table
        var partCount = 1
        while partCount < SlotPart.maximumCount, localKeyCount / partCount > Self.keyCountOfPart {
            partCount *= 2
        }
        position = KeyPosition(part: SlotPart(firstOf: partCount))
        switch clusterQuery {
        case .list(let cursor?, _, _): position = cursor.position(in: table)
        case .draw(let draw): position.member = UInt16((draw >> 16) % UInt64(table.members.count))
        case .list(nil, _, _), .count, .member, .syncStatus, .snapshots: break
        case .flush, .invalidate, .changes, .delivery, .share, .visibility:
            preconditionFailure("\(clusterQuery) does not go from member to member")
        }
        findPrimaries()
    }

    /// The first question, or the next one.
    package var step: Step {
        switch clusterQuery {
        case .list(_, let limit, let pattern):
            guard examinedCount < limit, byteCount < Self.maximumByteCount else {
                return .finished(
                    ClusterQueryResults(keys: findings.keys, next: KeyCursor(position, in: table)))
            }
            return .ask(
                position.member,
                .list(
                    KeyListQuestion(
                        placement: table.fingerprint, part: position.part, isThorough: position.isThorough,
                        place: position.place,
                        limit: min(limit - examinedCount, KeyListQuestion.maximumLimit), pattern: pattern)))
        case .count: return .ask(position.member, .count)
        case .draw(let draw): return .ask(position.member, .draw(draw))
        case .member(let node, let question):
            return table.index(of: node).map { .ask($0, question) } ?? .finished(findings)
        case .syncStatus: return .ask(position.member, .syncStatus)
        case .snapshots(let bytes): return .ask(position.member, .snapshots(bytes))
        case .flush, .invalidate, .changes, .delivery, .share, .visibility:
            preconditionFailure("\(clusterQuery) does not go from member to member")
        }
    }

    /// The member that was asked has answered.
    package mutating func receive(_ answer: MemberAnswer) -> Step {
        switch (clusterQuery, answer) {
        case (.list, .listed(let page)): return receive(page)
        case (.count, .counted(let count)):
            findings.keyCount += count
            return nextTurn()
        case (.draw, .drawn(let key)):
            guard let key else { return nextTurn() }
            return .finished(ClusterQueryResults(keys: [key]))
        case (.member, _):
            findings.answer = answer
            return .finished(findings)
        case (.syncStatus, .owns(let syncStatus)):
            let node = table.members[Int(position.member)].id
            findings.syncStatuses.append(MemberSyncStatus(node: node, syncStatus: syncStatus))
            return nextTurn()
        case (.snapshots, .snapshots(let bytes)):
            let node = table.members[Int(position.member)].id
            findings.snapshotReplies.append(SnapshotReply(node: node, bytes: bytes))
            return nextTurn()
        // An answer that does not fit the question counts as no answer.
        case (.list, _), (.count, _), (.draw, _), (.share, _), (.syncStatus, _), (.flush, _),
            (.invalidate, _), (.changes, _), (.delivery, _), (.snapshots, _), (.visibility, _):
            return fail()
        }
    }

    /// The member that was asked does not answer: the others hold copies of what it has.
    package mutating func fail() -> Step {
        if case .member = clusterQuery { return .finished(findings) }
        if case .snapshots = clusterQuery { return nextTurn() }
        silentMembers.append(position.member)
        // No other member can report the sync status of a silent one.
        if case .syncStatus = clusterQuery { return .failed(silent: silentMembers) }
        guard silentMembers.count < table.ownerCount else { return .failed(silent: silentMembers) }
        switch clusterQuery {
        case .list:
            guard position.isThorough else { return beginAnew() }
            return nextMember()
        case .count, .syncStatus, .flush, .invalidate, .changes, .delivery, .share, .member, .visibility:
            return .failed(silent: silentMembers)
        case .draw, .snapshots: return nextTurn()
        }
    }

    /// Restarts the current part after a placement change, which makes positions meaningless.
    package mutating func restart(in table: PlacementTable) -> Step {
        precondition(!table.members.isEmpty, "nobody can be asked for keys")
        self.table = table
        silentMembers = []
        turnCount = 0
        findings.keyCount = 0
        findings.syncStatuses = []
        findings.snapshotReplies = []
        position = KeyPosition(part: position.part)
        findPrimaries()
        return step
    }

    /// Finds the primaries of the share, and goes on to the next of them.
    private mutating func findPrimaries() {
        guard let share else { return }
        var isPrimary = table.members.map { _ in false }
        for slot in share.sorted {
            if let member = table.primary(of: slot) { isPrimary[Int(member)] = true }
        }
        primaries = isPrimary.indices.filter { isPrimary[$0] }.map(UInt16.init)
        guard isPassedOver(position.member), let next = primaries?.first(where: { $0 > position.member })
        else { return }
        position = KeyPosition(part: position.part, member: next)
    }

    private func isPassedOver(_ member: UInt16) -> Bool {
        silentMembers.contains(member) || !position.isThorough && primaries?.contains(member) == false
    }

    private mutating func receive(_ page: KeyPage) -> Step {
        if let place = page.nextPlace {
            // A member whose place does not advance would be asked forever.
            guard place > position.place, place <= KeyCursor.maximumPlace(in: table) else { return fail() }
        }
        // The keys of an incomplete member are left to the thorough pass, which first waits for deletions in flight.
        guard page.isComplete || position.isThorough else { return beginAnew() }
        findings.keys += page.keys.filter { share?.contains(KeySlot(of: $0.span)) ?? true }
        examinedCount += page.examinedCount
        byteCount += page.keys.reduce(0) { $0 + $1.count }
        guard let place = page.nextPlace else { return nextMember() }
        position.place = place
        return step
    }

    /// Goes through the part once more, and takes whatever members hold of it.
    private mutating func beginAnew() -> Step {
        position = KeyPosition(part: position.part, isThorough: true)
        return nextSpeaker()
    }

    private mutating func nextMember() -> Step {
        position.member += 1
        position.place = 0
        return nextSpeaker()
    }

    /// Skips the silent members, and moves to the next part after the last member.
    private mutating func nextSpeaker() -> Step {
        while Int(position.member) < table.members.count, isPassedOver(position.member) {
            position.member += 1
        }
        guard Int(position.member) >= table.members.count else { return step }
        guard let next = position.part.next else { return .finished(findings) }
        position = KeyPosition(part: next, isThorough: !silentMembers.isEmpty)
        return nextSpeaker()
    }

    /// Asks the next member where each is asked once.
    private mutating func nextTurn() -> Step {
        turnCount += 1
        position.member = (position.member + 1) % UInt16(table.members.count)
        guard turnCount == table.members.count else { return step }
        // Each key was counted once by each of its owners.
        findings.keyCount = (findings.keyCount + table.ownerCount - 1) / max(1, table.ownerCount)
        return .finished(findings)
    }
}
