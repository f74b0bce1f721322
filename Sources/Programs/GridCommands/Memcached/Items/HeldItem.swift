import GridDeterminism
import GridNode
import GridReplication
import GridStore
import GridVersioning

/// An entry as memcached clients see it.
struct HeldItem: Hashable, Sendable {
    enum Lease: Hashable, Sendable {
        case none
        /// This client holds the lease, and is to load the value.
        case won
        /// Another client or loader holds the lease.
        case taken
    }

    var item: MemcachedItem
    /// The CAS token: the stamp of the write that stored the value.
    var token: UInt64
    var expiry: WallTime?
    var isStale = false
    var lease = Lease.none

    func secondsSinceWrite(at now: WallTime) -> Int64 {
        now.elapsed(since: HybridTimestamp(packed: token).wall).components.seconds
    }

    /// −1 when the item does not expire.
    func secondsToLive(at now: WallTime) -> Int64 {
        expiry.map { $0.elapsed(since: now).components.seconds } ?? -1
    }
}

extension HeldItem {
    /// A lease on a key without a value is an empty item that lasts as long as the lease.
    init(_ entry: FoundEntry, for client: ClientState) {
        let mark = entry.itemMark
        self.init(item: MemcachedItem(entry.value), token: mark.writeStamp.packed, expiry: entry.expiry)
        guard entry.label != nil else { return }
        let rest = client.facilities.replica.flatMap {
            LeaseClaim.remainingLease(of: entry, at: client.now, among: $0.ownership)
        }
        if rest != nil { lease = .taken }
        switch entry.standing(at: client.now) {
        case .fresh: isStale = mark.isStale
        case .stale: (isStale, expiry) = (true, client.now + (rest ?? .zero))
        case .absent, .wasAbsent, .nothing: expiry = client.now + (rest ?? .zero)
        }
    }
}

/// The outcome of a change to an item, independent of the protocol.
enum ItemOutcome: Hashable, Sendable {
    /// The change was made; this is the item afterwards, unless it was deleted.
    case done(HeldItem?)
    /// The item was there and should not have been, or the other way round.
    case notStored
    /// The item has another CAS token.
    case exists
    case notFound

    var item: HeldItem? { if case .done(let item) = self { item } else { nil } }
}

/// Replies with the outcome of a change.
typealias ItemReply = @Sendable (_ outcome: ItemOutcome, _ client: inout ClientState) -> Void

/// Replies with the outcome of a change, or continues the command.
typealias ItemContinuation =
    @Sendable (_ outcome: ItemOutcome, _ client: inout ClientState) throws(CommandError) -> CommandOutcome

/// The continuation that ends a command with `reply`.
func ending(with reply: @escaping ItemReply) -> ItemContinuation {
    { outcome, client in
        reply(outcome, &client)
        return .replied
    }
}

extension EntryUpdate.ExpiryChange {
    /// The expiry that an entry has after the change.
    func applied(to entry: FoundEntry?) -> WallTime? {
        switch self {
        case .never: nil
        case .at(let time): time
        case .keep: entry?.expiry
        case .keepOrBegin(let time): entry == nil ? time : entry?.expiry
        }
    }
}

extension EntryUpdate {
    /// Whether it asks for a lease, which changes no value.
    var claimsLease: Bool { labelling == .leasing && reportsPrevious }

    /// Whether it stores the value that is there once more, to give it a mark.
    var keepsWriteStamp: Bool {
        guard labelling != .none else { return false }
        let bytes = operand
        guard case .item(let mark) = EntryLabel(beginning: bytes.span)?.mark else { return false }
        return mark.writeStamp != .zero
    }
}
