import GridDeterminism
import GridNode
import GridReplication
import GridStore
import GridVersioning

/// Reads an item, and claims a lease to load it if it is missing, stale or about to expire.
///
/// The lease is that of a ``LeaseClaim``: the primary grants it to one client or loader in the whole cluster. A hit that needs no
/// load, or that another client is already loading, costs only a plain read.
struct ItemFetch: Sendable {
    /// A lease keeps its entry from eviction and makes loaders wait, so none lasts longer than this.
    static let longestLease = Duration.seconds(3_600)

    let key: [UInt8]
    /// If set, the item is touched with this expiry.
    var expiry: EntryUpdate.ExpiryChange?
    /// If set, a miss claims a lease that ends at this expiry.
    var missExpiry: EntryUpdate.ExpiryChange?
    /// An item that expires before this time is to be loaded again.
    var refreshHorizon: WallTime?
    /// Whether ``refreshHorizon`` applies to the expiry before the touch.
    var touchesLast = false

    func begin(_ client: ClientState, then finish: @escaping ItemContinuation) -> CommandOutcome {
        guard let expiry else { return read(client, then: finish) }
        let touch = ItemTouch(key: key, expiry: expiry)
        guard touchesLast else {
            return touch.begin(client) { outcome, client throws(CommandError) in
                try settle(outcome.item, &client, finish)
            }
        }
        return read(client) { found, client throws(CommandError) in
            guard let item = found.item else { return try finish(found, &client) }
            return touch.begin(client) { touched, client throws(CommandError) in
                var item = item
                if let held = touched.item { item.expiry = held.expiry }
                return try finish(.done(item), &client)
            }
        }
    }

    private func read(_ client: ClientState, then finish: @escaping ItemContinuation) -> CommandOutcome {
        .proceed([client.read(key)]) { answers, client throws(CommandError) in
            try settle(answers[0].entry.map { HeldItem($0, for: client) }, &client, finish)
        }
    }

    private func needsLoad(_ held: HeldItem) -> Bool {
        guard let expiry = held.expiry, let refreshHorizon else { return held.isStale }
        return held.isStale || expiry < refreshHorizon
    }

    private func settle(_ held: HeldItem?, _ client: inout ClientState, _ finish: @escaping ItemContinuation)
        throws(CommandError) -> CommandOutcome
    {
        let wantsLease = held.map { $0.lease == .none && needsLoad($0) } ?? (missExpiry != nil)
        guard wantsLease else { return try finish(held.map { .done($0) } ?? .notFound, &client) }
        guard let replica = client.facilities.replica else { throw CommandError(.notReady, isUpdate: true) }
        var claim = LeaseClaim(
            of: key, tags: [], staleWindow: .zero, for: leaseDuration(over: nil, at: client.now),
            at: replica, wall: client.now)
        // A plain read may be stale, so a claim on an existing value first reads it at the primary.
        let step = held == nil ? claim.begin(at: client.now) : .send(LeaseClaim.look(at: key))
        return try take(step, of: claim, seeing: nil, &client, finish)
    }

    private func take(
        _ step: LeaseClaim.Step, of claim: LeaseClaim, seeing entry: FoundEntry?, _ client: inout ClientState,
        _ finish: @escaping ItemContinuation
    ) throws(CommandError) -> CommandOutcome {
        switch step {
        case .send(let update):
            return .proceed([client.change(update)]) { answers, client throws(CommandError) in
                try receive(answers[0], for: claim, &client, finish)
            }
        case .found, .busy:
            // Other writers have won every claim, and the key is missing again.
            guard let entry else { return read(client, then: finish) }
            var held = HeldItem(entry, for: client)
            if case .busy = step { held.lease = .taken }
            // A lease may outlast the value under it.
            if !entry.standing(at: client.now).hasValue { held.item = MemcachedItem([]) }
            return try finish(.done(held), &client)
        case .granted(let lease):
            let placeholder = HeldItem(
                item: MemcachedItem([]), token: lease.version.timestamp.packed,
                expiry: client.now + claim.duration)
            var held = lease.replaced.map { HeldItem($0, for: client) } ?? placeholder
            if !claim.marksItem { held.token = placeholder.token }
            held.lease = .won
            return try finish(.done(held), &client)
        case .failed(let failure):
            throw CommandError(failure, isUpdate: false)
        }
    }

    private func receive(
        _ answer: CacheAnswer, for claim: LeaseClaim, _ client: inout ClientState,
        _ finish: @escaping ItemContinuation
    ) throws(CommandError) -> CommandOutcome {
        let (result, now) = (answer.update, client.now)
        var claim = claim
        if !result.isApplied {
            let live = result.previous.flatMap { $0.standing(at: now) == .fresh ? $0 : nil }
            guard live != nil || missExpiry != nil else { return try finish(.notFound, &client) }
            if let live, !client.hasRoomForMark(on: live) {
                return try finish(.done(HeldItem(live, for: client)), &client)
            }
            claim.duration = leaseDuration(over: live, at: now)
            claim.marksItem = live != nil
        }
        let step = claim.receive(answer, at: now) {
            $0.standing(at: now) == .fresh && !needsLoad(HeldItem($0, for: client))
        }
        return try take(step, of: claim, seeing: result.previous, &client, finish)
    }

    /// A lease on a live value lasts as long as the value.
    private func leaseDuration(over live: FoundEntry?, at now: WallTime) -> Duration {
        let end = if let live { live.expiry } else { missExpiry?.applied(to: nil) }
        return min(end?.elapsed(since: now) ?? Self.longestLease, Self.longestLease)
    }
}
