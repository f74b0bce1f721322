package import GridDeterminism
package import GridIdentity
package import GridStore
package import GridVersioning

/// The comparison of one slot key by key, for slots that are too large or too different for a ``SlotComparison``.
///
/// First this node names its keys, a page at a time, and learns what the other owner lacks. Then the other owner lists its keys, and this
/// node looks up what it lacks itself. Each page is a stretch of its holder's index, so the entries of a page are sent or discarded by
/// scanning only that stretch. A step thus costs the same at any slot size, and the whole is linear.
package struct KeyComparison: Sendable {
    private enum Stage: Sendable {
        /// This node names its keys; the page is the one in the open question.
        case offering(from: ScanCursor, VersionPage?)
        case listing(from: ScanCursor)
        case finished
    }

    package let slot: KeySlot
    package let isHandoff: Bool
    /// How many keys both have listed.
    package private(set) var keyCount = 0
    /// Whether the other owner was to be sent anything.
    package private(set) var hasSent = false
    /// Whether this node lacked anything.
    package private(set) var hasRequested = false
    /// Whether an entry was withheld from the other owner because of its eviction stamp.
    package private(set) var hasWithheld = false

    private let greatestEvictedStamp: UInt64
    private let latestStamp: UInt64
    private var stage = Stage.offering(from: .start, nil)

    /// Begins at the first page; `isHandoff` and `lostAt` are as for a ``SlotComparison``.
    ///
    /// Versions after `latest` are left to replication. Otherwise a slot under load would never be found equal.
    package init(of slot: KeySlot, isHandoff: Bool, lostAt: HybridTimestamp, upTo latest: HybridTimestamp?) {
        self.slot = slot
        self.isHandoff = isHandoff
        greatestEvictedStamp = isHandoff ? lostAt.packed : .max
        latestStamp = latest?.packed ?? .max
    }

    /// What to ask next, or again if there was no answer; `nil` at the end.
    ///
    /// A node that has no use for the other owner's keys says so with `needsListing`.
    package mutating func ask(of store: ShardedStore, asOf cutoff: WallTime, needsListing: Bool)
        -> SlotQuestion?
    {
        switch stage {
        case .offering(let cursor, _):
            let page = VersionPage(of: slot, from: cursor, asOf: cutoff, in: store)
            stage = .offering(from: cursor, page)
            return .keys(slot, page.items.map(\.key))
        case .listing(let cursor): return needsListing ? .page(slot, from: cursor) : nil
        case .finished: return nil
        }
    }

    /// Takes the answer and returns the difference in its page; `nil` if it does not fit the question.
    ///
    /// With `sendsOlder` the other owner also gets the versions that are older than its own.
    package mutating func receive(_ answer: SlotAnswer, at store: ShardedStore, sendsOlder: Bool)
        -> ReplicaComparison.Outcome?
    {
        var difference = SlotDifference()
        let range: ScanRange
        switch (stage, answer) {
        case (.offering(let cursor, let page?), .keys(let held, let stamp))
        where held.count == page.items.count:
            let floor = min(stamp, greatestEvictedStamp)
            (difference.toSend, difference.withheld, difference.mayReplace) = compare(
                page, with: held, floor: floor, withOlder: sendsOlder)
            difference.evictedStamp = HybridTimestamp(packed: floor)
            range = ScanRange(from: cursor, to: page.next)
            stage = page.next.map { .offering(from: $0, nil) } ?? .listing(from: .start)
            keyCount += page.items.count
        case (.listing(let cursor), .page(let page, _)) where page.next.map({ cursor < $0 }) ?? true:
            let held = page.items.map { store.metadata(forKey: $0.key.span, in: slot)?.version }
            let found = compare(page, with: held, floor: store.evictedStamp(in: slot), withOlder: false)
            (difference.toRequest, difference.doubtful) = (found.wanted, found.unwanted)
            range = ScanRange(from: cursor, to: page.next)
            stage = page.next.map { .listing(from: $0) } ?? .finished
            keyCount += page.items.count
        default:
            return nil
        }
        hasSent = hasSent || difference.toSend != .nothing
        hasRequested = hasRequested || difference.toRequest != .nothing
        hasWithheld = hasWithheld || difference.withheld != .nothing
        return ReplicaComparison.Outcome(
            slot: slot, isHandoff: isHandoff, difference: difference, range: range)
    }

    /// Finds the entries of a page that an owner with the `held` versions needs, and those that it lacks but may have evicted.
    private func compare(_ page: VersionPage, with held: [Version?], floor: UInt64, withOlder: Bool)
        -> (wanted: SlotSelection, unwanted: SlotSelection, mayReplace: Bool)
    {
        var (wanted, unwanted, mayReplace) = ([KeyVersion](), [KeyVersion](), false)
        for (item, other) in zip(page.items, held) where item.version != other {
            let key = item.key
            let version = KeyVersion(item.version, ofKey: key.span)
            let known = other.map { KeyVersion($0, ofKey: key.span) }
            if !version.isWanted(over: known, floor: floor, withOlder: withOlder) {
                if known == nil { unwanted.append(version) }
            } else if version.timestamp <= latestStamp {
                wanted.append(version)
                mayReplace = mayReplace || known != nil
            }
        }
        return (SlotSelection(wanted), SlotSelection(unwanted), mayReplace)
    }
}
