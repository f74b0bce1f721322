import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
import GridReplication
import GridStore
import GridWire

/// Tells the other owners which keys are hot at this node, and marks the keys that are hot at them; see <doc:Replication>.
///
/// One data plane at a time sends the reports. They need no acknowledgement, because further reads report a key again.
struct HotKeyReporter: ~Copyable {
    private static let shortestInterval = Duration.milliseconds(200)

    private(set) var nextDeadline = Instant.distantFuture

    private let replica: Replica
    private let entries: HotEntries

    init(replica: Replica) { (self.replica, entries) = (replica, HotEntries(of: replica.store)) }

    /// One shard stands for all, because every message asks.
    private var isFull: Bool { replica.store.hasEvicted(near: KeySlot(index: 0)) }

    /// Takes up the work if there is any, and no other plane has done so.
    mutating func claim(at now: Moment) {
        guard entries.hasReports || isFull, entries.claimReports() else { return }
        nextDeadline = now.instant + Self.shortestInterval
    }

    mutating func reachedDeadline(over rpc: inout PeerRPC, at now: Moment) {
        guard nextDeadline <= now.instant else { return }
        let (ownership, keys) = (replica.ownership, entries.takeReports())
        send(keys, under: ownership, over: &rpc, at: now)
        // Reads on other threads wake no plane, so a full node keeps looking for reports. Another node needs them only once
        // there are writes, whose messages make a plane claim the work.
        guard keys.isEmpty, !isFull || ownership.others.isEmpty else {
            return nextDeadline = now.instant + max(Self.shortestInterval, ownership.backgroundInterval)
        }
        nextDeadline = .distantFuture
        entries.resign()
    }

    /// Marks the keys that a peer reports, and asks an owner for those that this node may have evicted.
    func serve(_ message: PeerMessage, _ reader: inout WireReader, over rpc: inout PeerRPC, at now: Moment)
        throws(WireError)
    {
        let ownership = replica.ownership
        guard let sender = rpc.links.peer(of: message.link).flatMap(ownership.table.index(of:)) else {
            return
        }
        var missing = WireWriter()
        while reader.remainingByteCount > 0 {
            let key = try reader.readCountedBytes("key", maximum: StoreConfiguration.maximumKeyByteCount)
            let slot = KeySlot(of: key)
            guard ownership.owns(slot) else { continue }
            let isFromOwner = ownership.table.owners(of: slot).contains(sender)
            if entries.mark(key, in: slot) {
                // The holder of a near copy cannot give the entry to an owner that lacks it, so this node offers to.
                if !isFromOwner { entries.report(key) }
            } else if isFromOwner, replica.store.hasEvicted(near: slot), !replica.slots.isIncomplete(slot) {
                missing.writeCountedBytes(key)
            }
        }
        send(missing, as: DataKind.missingHotKeys, to: ownership.addresses[Int(sender)], over: &rpc, at: now)
    }

    private func send(_ keys: [[UInt8]], under ownership: Ownership, over rpc: inout PeerRPC, at now: Moment)
    {
        guard !keys.isEmpty else { return }
        var messages = [WireWriter](repeating: WireWriter(), count: ownership.addresses.count)
        for key in keys {
            for owner in ownership.otherOwners(of: KeySlot(of: key.span)) {
                messages[Int(owner)].writeCountedBytes(key.span)
            }
        }
        for member in ownership.others where rpc.member(member, of: ownership, supports: .hotKeys) {
            let address = ownership.addresses[Int(member)]
            // Reports stop without a sign of life, or they would keep a node that hears nothing from seeming silent to its peers.
            guard messages[Int(member)].count > 0, !rpc.isSilent(address, at: now) else { continue }
            send(messages[Int(member)], as: DataKind.hotKeys, to: address, over: &rpc, at: now)
            rpc.probe(address, at: now)
        }
    }

    private func send(
        _ keys: WireWriter, as kind: UInt8, to address: NodeAddress, over rpc: inout PeerRPC, at now: Moment
    ) {
        if keys.count > 0 { rpc.tell(address, kind: kind, at: now) { $0.writeBytes(keys.span) } }
    }
}
