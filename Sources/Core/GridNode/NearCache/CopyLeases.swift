import GridDeterminism
import GridIdentity
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
import GridWire

/// One data plane's part in near caching: it renews leases, grants those of other members, and applies invalidations.
struct CopyLeases: ~Copyable {
    private struct Renewal: Sendable {
        let source: CopySource
        let address: NodeAddress
        var usedAt: Instant
    }

    /// After this long without a read, the holder stops renewing a lease.
    private static let idleTime = Duration.seconds(300)

    private(set) var nextDeadline = Instant.distantFuture

    private let replica: Replica
    private let writeTimeout: Duration
    private var renewals: [Renewal] = []

    init(replica: Replica, writeTimeout: Duration) {
        self.replica = replica
        self.writeTimeout = writeTimeout
    }

    private var lifetime: Duration { replica.nearCache.settings.lifetime }

    /// The time between renewals, which lets one be lost or late; a lease is already a round trip old when it arrives.
    private func interval(over rpc: borrowing PeerRPC) -> Duration {
        let roundTrip = rpc.proximity.hasFarMembers ? rpc.proximity.longestRoundTrip : .zero
        return max((lifetime - roundTrip) / 3, lifetime / 10, .milliseconds(10))
    }

    // MARK: As the holder of copies

    /// Starts to renew the lease with a member; this plane must have claimed the renewal.
    mutating func begin(with node: UInt16, in ownership: Ownership, over rpc: inout PeerRPC, at now: Moment) {
        let renewal = Renewal(
            source: ownership.copySources[Int(node)], address: ownership.addresses[Int(node)],
            usedAt: now.instant)
        renewals.append(renewal)
        nextDeadline = min(nextDeadline, now.instant + interval(over: rpc))
        send(renewal, over: &rpc, at: now)
    }

    mutating func reachedDeadline(over rpc: inout PeerRPC, at now: Moment) {
        guard nextDeadline <= now.instant else { return }
        for var renewal in exchange(&renewals, with: []) where !renewal.source.isClosed {
            if renewal.source.takeUse() { renewal.usedAt = now.instant }
            guard now.instant < renewal.usedAt + Self.idleTime else {
                renewal.source.resignRenewal()
                continue
            }
            renewals.append(renewal)
            send(renewal, over: &rpc, at: now)
        }
        nextDeadline = renewals.isEmpty ? .distantFuture : now.instant + interval(over: rpc)
    }

    private func send(_ renewal: Renewal, over rpc: inout PeerRPC, at now: Moment) {
        let end = Moment(instant: now.instant + lifetime, wall: now.wall + lifetime)
        renewal.source.noteRequest(until: end)
        rpc.tell(renewal.address, kind: DataKind.renewal, at: now) {
            $0.write(end.instant.nanoseconds, lifetime.wholeNanoseconds)
        }
    }

    /// Applies an owner's invalidations of keys that this node has copies of, or waits for.
    func serveInvalidations(_ reader: inout WireReader, from sender: NodeID?, at now: Instant)
        throws(WireError)
    {
        let message = try reader.readInvalidationMessage()
        for invalidation in message.invalidations {
            replica.nearCache.removeCopy(of: invalidation.keyHash)
            replica.waits.noteChange(of: invalidation.keyHash)
            replica.changeWatch.note(.copiedKey(hash: invalidation.keyHash, invalidation.version))
        }
        let ownership = replica.ownership
        guard let index = sender.flatMap({ ownership.table.index(of: $0) }) else { return }
        if ownership.copySources[Int(index)].receive(message, at: now) {
            replica.waits.wakeAll(because: .doubt)
            replica.changeWatch.note(.everything)
        }
    }

    /// Drops the copies of the keys of a write of concern `all`, which waits for the reply.
    ///
    /// A recall can arrive before the write has reached the near owner, so the holder takes no new copy of the key for
    /// `write_timeout`.
    func serveRecall(
        _ message: PeerMessage, _ reader: inout WireReader, over rpc: inout PeerRPC, at now: Moment
    )
        throws(WireError)
    {
        while reader.remainingByteCount > 0 {
            replica.nearCache.recallCopy(of: try reader.readUInt64(), until: now.instant + writeTimeout)
        }
        rpc.reply(kind: DataKind.recallAnswer, to: message.header.request, on: message.link, at: now) { _ in }
    }

    // MARK: As an owner

    func serveRenewal(
        _ message: PeerMessage, _ reader: inout WireReader, over rpc: inout PeerRPC, at now: Instant
    )
        throws(WireError)
    {
        let end = Instant(nanoseconds: try reader.readUInt64())
        let length = Duration.nanoseconds(Int64(clamping: try reader.readUInt64()))
        guard let outbox = rpc.outbox(behind: message.link, in: replica.ownership) else { return }
        replica.sendInvalidations(waking: &rpc.effects.wokenOutboxes)
        rpc.effects.wake(outbox, after: outbox.renewCopyLease(until: end, localEnd: now + length))
    }
}
