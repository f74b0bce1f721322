import GridCollections
import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
import GridWire

/// Answers reads from this node's own memory, for its users and for peers, and says who has to be asked otherwise.
struct ReadRouter {
    enum Route {
        case answered(CacheAnswer)
        /// Another member has to answer: the primary if no other owner is sure to have this node's writes, but
        /// first any ``NearRoute``.
        ///
        /// The answer goes into the near cache under the ticket, if there is one. With `copies`, this node needs leases from the
        /// primary and from the near owner.
        case remote(ReadSource, NearRoute?, NearCache.Ticket, copies: Bool)
    }

    let replica: Replica
    let postponement: RequestPostponement

    /// Says how a user's read is answered; it must not return a version older than `floor`.
    func route(
        _ key: Span<UInt8>, _ fingerprint: KeyFingerprint, level: ReadLevel, part: ValuePart, floor: Version?,
        under ownership: Ownership, at now: Moment
    ) throws(OperationFailure) -> Route {
        if !Replica.isValid(keyByteCount: key.count) { try replica.check(key: [UInt8](copying: key)) }
        guard ownership.localIndex != nil, ownership.table.ownerCount > 0 else { throw .notReady }
        // A read that needs several answers or a minimum version bypasses the near cache.
        let slot = fingerprint.slot
        let isPlain = if case .one = level { floor == nil } else { false }
        let copies = isPlain && replica.nearCache.isEnabled && !ownership.owns(slot)
        if copies, let entry = replica.nearCopy(ofKey: key, at: now) { return .answered(.found(entry)) }
        if ownership.owns(slot), level.requiredAnswers(ownerCount: ownership.table.ownerCount) == 1 {
            switch replica.localAnswer(forKey: key, fingerprint, part: part, at: now.wall) {
            case .found(let entry) where floor.map { $0 <= entry.version } ?? true:
                return .answered(.found(entry))
            case .missing where floor == nil: return .answered(.missing)
            case .found, .missing, .updated, .decided, .failed, nil: break
            }
        }
        guard isPlain else { return .remote(.owners(level), nil, 0, copies: false) }
        guard !replica.readsFromPrimary else { return .remote(.primary, nil, 0, copies: copies) }
        var (ticket, source) = (NearCache.Ticket(0), UInt16?.none)
        // The near cache is reserved before `recentWrites` is read, because a write is recorded there before it
        // cancels the reservation.
        if copies, part.isWhole, let primary = ownership.table.primary(of: slot) {
            let neighbor = ownership.neighbor(in: slot)
            ticket = replica.nearCache.reserve(
                key, from: ownership.copySources[Int(neighbor ?? primary)],
                behind: neighbor == nil ? nil : ownership.copySources[Int(primary)], at: now.instant)
            if ticket != 0 { source = neighbor ?? primary }
        }
        let requirement = replica.recentWrites.requirement(ofKey: key, fingerprint, at: replica, now.wall)
        let readSource: ReadSource = if case .nothing = requirement { .owners(.one) } else { .primary }
        guard _slowPath(replica.recentWrites.isByKey) else {
            return .remote(readSource, nil, ticket, copies: copies)
        }
        let route = NearRoute.of(readIn: slot, requirement, preferring: source, under: ownership)
        // Only the owner that will send the invalidation may fill the reservation.
        if source != route?.owner ?? ownership.table.primary(of: slot) { ticket = 0 }
        return .remote(readSource, route, ticket, copies: copies)
    }

    /// Tells a peer what this node holds of a key.
    func serve(_ message: PeerMessage, _ reader: inout WireReader, over rpc: inout PeerRPC, at now: Moment)
        throws(WireError)
    {
        let key = try reader.readCountedBytes("key", maximum: StoreConfiguration.maximumKeyByteCount)
        // The holder of a near copy is recorded before the store is read, so that it misses no change.
        if reader.remainingByteCount > 0, try reader.readUInt8() == 1,
            let holder = rpc.outbox(behind: message.link, in: replica.ownership)
        {
            replica.willBeCopied(key, by: holder)
        }
        let part = reader.remainingByteCount > 0 ? try reader.readValuePart() : .whole
        let postponability = try reader.readPostponability()
        let isLate = postponement.isLate(message, at: now.wall)
        let isCrowded = postponability == .ifCrowded && RequestPostponement.isCrowded(rpc.links, at: replica)
        let slot = KeySlot(of: key)
        // Read before the store: a node that ceases to be an owner in between may miss the newest write.
        let isOwner = replica.countsAsOwner(of: slot)
        let marks = replica.historyCheck.marks
        // The answer is stamped after this read, so that a write which the answer causes gets a later stamp than the entry.
        let held = PartialAnswer(part, ofKey: key, in: slot, at: replica, countsAsRead: true, at: now.wall) {
            switch postponability {
            case .never: false
            case .ifLarge:
                RequestPostponement.withholds(byteCount: $0, isLate: isLate, on: message.link, of: rpc.links)
            case .ifCrowded: isCrowded
            }
        }
        if let byteCount = held.withheldByteCount {
            return rpc.reply(
                kind: DataKind.readPostponed, to: message.header.request, on: message.link, at: now
            ) {
                $0.writeCount(byteCount)
            }
        }
        let answer = held.answer
        let isOld = answer.form.map { replica.historyCheck.isOld($0.metadata.version, at: now.wall) } ?? false
        rpc.reply(kind: DataKind.readAnswer, to: message.header.request, on: message.link, at: now) {
            $0.write(answer)
            $0.write(ownerMark: isOwner)
            if isOld || held.wholeByteCount != nil { $0.write(marks: isOld ? marks : []) }
            if let byteCount = held.wholeByteCount { $0.writeCount(byteCount) }
        }
    }
}
