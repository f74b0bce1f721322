import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
import GridReplication
import GridStore
import GridWire

/// Answers reads from this node's own memory, for its users and for peers, and says who has to be asked otherwise.
struct ReadRouter {
    enum Route {
        case answered(CacheAnswer)
        /// Through the ``ReadCoordinator``.
        case owners(Ownership)
        /// Through the ``WriteCoordinator``, because no other owner is sure to have what this node's users have written.
        case primary(Ownership)
    }

    let replica: Replica
    let timeout: Duration

    /// Says how a read of a user is answered; `overload` is thrown if others would have to be asked.
    func route(
        _ query: inout ReadCoordinator.Query, in slot: KeySlot, unless overload: OperationFailure?,
        at now: Moment
    )
        throws(OperationFailure) -> Route
    {
        let key = query.key
        try replica.check(key: key)
        // As published, because this plane may not have been told yet.
        let ownership = replica.ownership
        guard ownership.localIndex != nil, ownership.table.ownerCount > 0 else { throw .notReady }
        // Whoever wants more than one answer, or a certain version, wants no copy either.
        let isPlain = query.level == .one && query.floor == nil
        if let answer = localAnswer(to: query, isPlain: isPlain, in: slot, ownership, at: now) {
            return .answered(answer)
        }
        if let overload { throw overload }
        if !ownership.owns(slot),
            replica.changeWatch.isWatching || isPlain && replica.hotCache.noteRead(of: key.span)
        {
            query.copyRevision = replica.recentWrites.revision(of: slot)
        }
        guard isPlain,
            replica.readsFromPrimary || now.wall < replica.recentWrites.end(of: slot)
        else { return .owners(ownership) }
        return .primary(ownership)
    }

    /// The order for a read that the primary is to answer.
    func order(for query: ReadCoordinator.Query, at now: Moment) -> Order {
        var order = Order(
            .read(key: query.key, isThorough: false), .one, for: .user(query.id), tracedBy: query.trace,
            timeout: timeout, at: now.instant)
        order.copyRevision = query.copyRevision
        order.terms.wantsNews = query.copyRevision != nil
        return order
    }

    /// Tells a peer what this node holds of a key.
    func serve(_ message: PeerMessage, _ reader: inout WireReader, over rpc: inout PeerRPC, at now: Moment)
        throws(WireError)
    {
        let key = try reader.readCountedBytes("key", maximum: StoreConfiguration.maximumKeyByteCount)
        // Who keeps a copy is noted before the store is looked at, so that no change is missed.
        if reader.remainingByteCount > 0, try reader.readUInt8() == 1,
            let holder = rpc.outbox(behind: message.link, in: replica.ownership)
        {
            replica.willBeCopied(key, by: holder, at: now.wall)
        }
        let slot = KeySlot(of: key)
        // Looked up before the store: who ceases to be an owner in between may miss the newest write.
        let isOwner = replica.countsAsOwner(of: slot)
        let marks = replica.kinship.marks
        // The answer is stamped after that: whoever writes because of what it holds must not do so with an earlier stamp.
        var answer = replica.answer(forKey: key, in: slot, readAt: now.wall)
        if answer.form?.metadata.isExtended == true,
            !rpc.links.capabilities(of: message.link).contains(.labels)
        {
            answer = answer.withoutLabel
        }
        let isOld = answer.form.map { replica.kinship.isOld($0.metadata.version, at: now.wall) } ?? false
        rpc.reply(kind: DataKind.readAnswer, to: message.header.request, on: message.link, at: now) {
            $0.write(answer)
            $0.write(ownerMark: isOwner)
            if isOld { $0.write(marks: marks) }
        }
    }

    private func localAnswer(
        to query: borrowing ReadCoordinator.Query, isPlain: Bool, in slot: KeySlot, _ ownership: Ownership,
        at now: Moment
    ) -> CacheAnswer? {
        let (key, floor) = (query.key, query.floor)
        guard ownership.owns(slot) else {
            return isPlain && replica.hotCache.isEnabled
                ? replica.nearCopy(ofKey: key.span, at: now.wall).map { .found($0) } : nil
        }
        guard query.level.requiredAnswers(ownerCount: ownership.table.ownerCount) == 1 else { return nil }
        switch replica.localAnswer(forKey: key.span, part: query.part, at: now.wall) {
        case .found(let entry) where floor.map { $0 <= entry.version } ?? true: return .found(entry)
        case .missing where floor == nil: return .missing
        case .found, .missing, .updated, .decided, .failed, nil: return nil
        }
    }
}
