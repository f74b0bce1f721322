package import GridDeterminism
package import GridIdentity

/// The members that a node knows of, itself included, one per name.
///
/// Each member has a *place*: an index that it keeps as long as it is in the table. The rest of the module refers to members by
/// their places, so names are compared only when a claim arrives. A live member stays indefinitely. The record of one that
/// is dead or has left is kept as a tombstone until it expires, so that stale gossip cannot revive the member.
package struct MemberTable: Sendable {
    /// A member and what only this node knows about it.
    package struct Record: Hashable, Sendable {
        package fileprivate(set) var member: Member
        /// How many observers are reported to have failed to reach the member, while it is suspected.
        package fileprivate(set) var accuserCount: UInt8 = 0
        /// Whether this node declared the member dead while it was cut off from all members; such a death is not gossiped.
        package internal(set) var isGivenUpBlindly = false
        /// When the tombstone expires; `distantFuture` while the member is live.
        package fileprivate(set) var expiresAt = Instant.distantFuture
        /// How often a process of this name has restarted.
        fileprivate var returns: ReturnMemory
        /// How fast the member answers.
        var roundTrip = RoundTripEstimate()
        /// When this node last heard the member itself.
        var heardAt = Instant.zero
        /// When its machine last refused or reset a connection.
        var refusedAt: Instant?
        fileprivate let nameHash: UInt64

        /// When this node first heard of the process.
        var knownSince: Instant { returns.latestStartAt }

        /// Whether the member's machine has just refused or reset a connection.
        func isRefusing(at now: Instant) -> Bool {
            refusedAt.map { now.elapsed(since: $0) < .seconds(2) } ?? false
        }

        fileprivate var fingerprint: ViewFingerprint {
            ViewFingerprint(nameHash: nameHash, epoch: member.id.epoch, incarnation: member.incarnation)
        }
    }

    /// What became of a claim.
    package enum Outcome: Hashable, Sendable {
        /// Nothing changed: the table knows as much or more.
        case ignored
        /// Nothing changed: the table is full of live members.
        case refused
        /// The name was not known before; `forgotten` is the tombstone that was dropped to make room.
        case inserted(place: Int, forgotten: Member? = nil)
        /// The claim took the place of what was believed before.
        case changed(place: Int, previous: Member)
    }

    /// The place of the node itself.
    package static let localPlace = 0

    /// The records, indexed by place.
    private var records: [Record] = []
    private var freePlaces: [Int32] = []
    /// The places of all members in the order of their names' bytes.
    package private(set) var places: [Int] = []
    private var names = PlaceIndex()
    /// Finds live members by address; no two of them share one.
    private var addresses = PlaceIndex()

    /// How many members are alive or suspected, the node itself included.
    package private(set) var liveCount = 0
    /// How many members are declared dead and may rejoin.
    package private(set) var deadCount = 0
    /// A fingerprint that is equal at nodes that know the same live members.
    package private(set) var fingerprint = ViewFingerprint()
    /// No tombstone expires before this instant.
    package private(set) var nextExpiry = Instant.distantFuture
    /// Increases with every change to any member.
    package private(set) var revision: UInt64 = 0
    /// Increases whenever this node learns of further capabilities of a known member.
    private(set) var capabilityRevision: UInt64 = 0

    private let capacity: Int
    private let retention: Duration

    /// Makes a table for `capacity` members that knows only `local` and forgets the dead after `retention`.
    package init(local: Member, capacity: Int, retention: Duration) {
        precondition(capacity >= 1, "a table holds at least the node itself: \(capacity)")
        self.capacity = capacity
        self.retention = retention
        insert(MemberClaim(local), expiresAt: .distantFuture, at: .zero)
    }

    // MARK: Looking up

    /// How many members are known, tombstones included.
    package var count: Int { places.count }

    /// How many places there are, free ones included.
    var placeCount: Int { records.count }

    /// How many members besides the node itself are alive or suspected.
    var livePeerCount: Int { liveCount - (records[Self.localPlace].member.state.isLive ? 1 : 0) }

    /// The places of the members that this node declared dead while it was cut off from all members.
    var blindlyGivenUp: [Int] { places.filter { records[$0].isGivenUpBlindly } }

    package subscript(place: Int) -> Record {
        _read { yield records[place] }
    }

    /// The place of the member with this name.
    package func place(named name: String) -> Int? {
        names.place(under: Self.hash(of: name)) { records[$0].member.id.name.hasSameBytes(as: name) }
    }

    /// The place of the member whose name has these bytes.
    func place(named name: Span<UInt8>) -> Int? {
        var hash = StableHash()
        hash.combine(name)
        // A closure cannot hold a span, so the first candidate is compared outside of it; a second one is too rare
        // to matter, and its claims are merely read in full.
        guard let place = names.place(under: hash.value, where: { _ in true }),
            records[place].member.id.name.hasBytes(name)
        else { return nil }
        return place
    }

    /// The live member that listens at `address`.
    package func livePlace(at address: NodeAddress) -> Int? {
        addresses.place(under: Self.hash(of: address)) { records[$0].member.address == address }
    }

    /// The place of the live member with `address`; this node keeps its own address even while it is not live.
    func holder(of address: NodeAddress) -> Int? {
        records[Self.localPlace].member.address == address ? Self.localPlace : livePlace(at: address)
    }

    /// The claim to send to peers about the member at `place`.
    package func claim(at place: Int, at now: Instant) -> MemberClaim {
        let record = records[place]
        guard record.expiresAt < .distantFuture else {
            return MemberClaim(record.member, accuserCount: record.accuserCount)
        }
        let remaining = record.expiresAt.elapsed(since: now)
        let age = remaining < retention ? retention - remaining : .zero
        return MemberClaim(record.member, secondsSinceDeparture: UInt64(age.components.seconds))
    }

    // MARK: Believing

    /// Whether `claim` takes precedence over what the table knows under its name, which is at `place`.
    package func believes(_ claim: MemberClaim, overMemberAt place: Int?) -> Bool {
        guard let place else {
            return claim.member.state.isLive || Duration.seconds(claim.secondsSinceDeparture) < retention
        }
        return claim.member.precedence > records[place].member.precedence
    }

    /// Stores `claim` if it takes precedence over the table's record of that name.
    package mutating func merge(_ claim: MemberClaim, at now: Instant) -> Outcome {
        var claim = claim
        let member = claim.member
        let known = place(named: member.id.name)
        guard believes(claim, overMemberAt: known) else {
            if let known, claim.member.precedence == records[known].member.precedence {
                records[known].accuserCount = max(records[known].accuserCount, claim.accuserCount)
            }
            return .ignored
        }
        let expiresAt = member.state.isLive ? .distantFuture : expiry(of: claim, at: now)
        if let place = known {
            let previous = records[place].member
            recallReturns(to: place, for: &claim.member, at: now)
            replace(at: place, with: claim, expiresAt: expiresAt)
            return .changed(place: place, previous: previous)
        }
        var forgotten: Member?
        if count >= capacity {
            guard member.state.isLive, let oldest = oldestTombstone() else { return .refused }
            forgotten = records[oldest].member
            remove(oldest)
        }
        return .inserted(place: insert(claim, expiresAt: expiresAt, at: now), forgotten: forgotten)
    }

    /// Counts a restart of the name, and quarantines the new process if it has restarted too often and its claim does not say so yet.
    private mutating func recallReturns(to place: Int, for member: inout Member, at now: Instant) {
        if records[place].member.id.epoch < member.id.epoch {
            let hadLeft = records[place].member.state == .left
            records[place].returns.returned(afterLeaving: hadLeft, at: now)
            let relapseCount = records[place].returns.relapseCount
            if member.relapseCount == 0, relapseCount > 0 {
                member.relapseCount = relapseCount
                member.isOnTrial = true
            }
        }
        records[place].returns.learn(member.relapseCount)
    }

    /// How many members were declared dead within `duration` before `now`, and are still dead.
    func countDeaths(until now: Instant, within duration: Duration) -> Int {
        places.count { place in
            records[place].member.state == .dead && records[place].expiresAt + duration > now + retention
        }
    }

    /// Whether the dead member at `place` was declared dead after `instant`.
    func wasGivenUp(_ place: Int, after instant: Instant) -> Bool {
        records[place].expiresAt > instant + retention
    }

    /// Retracts a death that this node declared while it was cut off and never gossiped; returns the member's previous record.
    ///
    /// The member stays dead, and the result is `nil`, if another member has its address now.
    mutating func takeBackVerdict(on place: Int) -> Member? {
        precondition(records[place].isGivenUpBlindly, "\(records[place].member) was not given up blindly")
        let previous = records[place].member
        records[place].isGivenUpBlindly = false
        guard holder(of: previous.address) == nil else { return nil }
        replace(at: place, with: MemberClaim(previous.changed(to: .alive)), expiresAt: .distantFuture)
        return previous
    }

    /// Replaces this node's own record.
    mutating func setLocal(_ member: Member) {
        precondition(
            member.id.hasSameName(as: records[Self.localPlace].member.id), "\(member) is not this node")
        replace(at: Self.localPlace, with: MemberClaim(member), expiresAt: .distantFuture)
    }

    mutating func update<Result>(_ place: Int, _ body: (inout Record) -> Result) -> Result {
        body(&records[place])
    }

    /// Adds the capabilities of `member` to the record at `place`, even if the claim changes nothing else.
    mutating func learnCapabilities(of member: Member, at place: Int) {
        guard records[place].member.id == member.id,
            !records[place].member.capabilities.isSuperset(of: member.capabilities)
        else { return }
        records[place].member.capabilities.formUnion(member.capabilities)
        capabilityRevision += 1
    }

    /// Notes that the process is about to leave for a restart; that is gossiped with its leave.
    mutating func noteRestart(of member: NodeID) {
        guard let place = place(named: member.name), records[place].member.id == member else { return }
        records[place].member.capabilities.insert(.leavesForRestart)
    }

    /// Removes the expired tombstones and returns their places, whose records stay readable until the next insertion.
    package mutating func removeExpired(at now: Instant) -> [Int] {
        let expired = places.filter { records[$0].expiresAt <= now }
        for place in expired { remove(place) }
        nextExpiry = places.reduce(.distantFuture) { min($0, records[$1].expiresAt) }
        return expired
    }

    /// The place of the tombstone that expires first: it goes when a live member needs the room.
    private func oldestTombstone() -> Int? {
        places.filter { records[$0].expiresAt < .distantFuture }
            .min { records[$0].expiresAt < records[$1].expiresAt }
    }

    // MARK: Keeping the parts in step

    @discardableResult
    private mutating func insert(_ claim: MemberClaim, expiresAt: Instant, at now: Instant) -> Int {
        let nameHash = Self.hash(of: claim.member.id.name)
        let record = Record(
            member: claim.member, accuserCount: claim.accuserCount, expiresAt: expiresAt,
            returns: ReturnMemory(relapseCount: claim.member.relapseCount, at: now), nameHash: nameHash)
        let place: Int
        if let free = freePlaces.popLast() {
            place = Int(free)
            records[place] = record
        } else {
            place = records.count
            records.append(record)
        }
        places.insert(place, at: index(of: claim.member.id.name))
        names.insert(place, under: nameHash)
        account(for: place, entering: true)
        return place
    }

    private mutating func replace(at place: Int, with claim: MemberClaim, expiresAt: Instant) {
        account(for: place, entering: false)
        if records[place].member.id != claim.member.id {
            // The new process may run on another host.
            records[place].roundTrip = RoundTripEstimate()
            records[place].refusedAt = nil
        }
        learnCapabilities(of: claim.member, at: place)
        records[place].member = claim.member
        records[place].accuserCount = claim.accuserCount
        records[place].isGivenUpBlindly = false
        records[place].expiresAt = expiresAt
        account(for: place, entering: true)
    }

    private mutating func remove(_ place: Int) {
        account(for: place, entering: false)
        places.remove(at: index(of: records[place].member.id.name))
        names.remove(place, under: records[place].nameHash)
        freePlaces.append(Int32(place))
    }

    /// Adds the member at `place` to the counts, the fingerprint and the address index, or removes it from them.
    private mutating func account(for place: Int, entering: Bool) {
        let record = records[place]
        let change = entering ? 1 : -1
        if record.member.state.isDead { deadCount += change }
        if record.member.state.isLive {
            liveCount += change
            let addressHash = Self.hash(of: record.member.address)
            if entering {
                fingerprint += record.fingerprint
                addresses.insert(place, under: addressHash)
            } else {
                fingerprint -= record.fingerprint
                addresses.remove(place, under: addressHash)
            }
        }
        revision += 1
        if entering { nextExpiry = min(nextExpiry, record.expiresAt) }
    }

    private func expiry(of claim: MemberClaim, at now: Instant) -> Instant {
        let age = Duration.seconds(min(claim.secondsSinceDeparture, UInt64(retention.components.seconds)))
        return now + (retention - age)
    }

    /// Where `name` is in ``places``, or where it would be inserted.
    private func index(of name: String) -> Int {
        var lower = 0
        var upper = places.count
        while lower < upper {
            let middle = (lower + upper) / 2
            let isBefore = records[places[middle]].member.id.name.precedesInBytes(name)
            if isBefore { lower = middle + 1 } else { upper = middle }
        }
        return lower
    }

    private static func hash(of name: String) -> UInt64 {
        var hash = StableHash()
        for byte in name.utf8 { hash.combine(byte) }
        return hash.value
    }

    private static func hash(of address: NodeAddress) -> UInt64 {
        hash(of: address.host) &+ UInt64(address.port)
    }
}

// MARK: Comparing views

extension MemberTable {
    /// How finely a view of this size is divided to find what differs: about eight members a part, 256 parts at most.
    package var partCount: Int {
        var partCount = 1
        while partCount < 256, partCount * 8 < liveCount { partCount *= 2 }
        return partCount
    }

    /// The fingerprints of the live members in each of `partCount` parts.
    package func partFingerprints(_ partCount: Int) -> [UInt64] {
        var sums = [UInt64](repeating: 0, count: partCount)
        for place in places where records[place].member.state.isLive {
            sums[part(of: place, partCount)] &+= records[place].fingerprint.high
        }
        return sums
    }

    /// The part, out of `partCount`, to which the member at `place` belongs; it depends only on the name.
    ///
    /// - Precondition: `partCount` is a power of two.
    package func part(of place: Int, _ partCount: Int) -> Int {
        Int(truncatingIfNeeded: records[place].nameHash >> 32) & (partCount - 1)
    }
}

extension MemberTable {
    /// Traps when the table contradicts itself.
    ///
    /// - Complexity: O(n).
    package func checkInvariants() {
        precondition(count <= capacity, "\(count) members exceed \(capacity)")
        precondition(
            records.count - freePlaces.count == count && names.count == count, "members are not all in order")
        precondition(
            liveCount == places.count { records[$0].member.state.isLive } && liveCount == addresses.count,
            "the live members are miscounted")
        var sum = ViewFingerprint()
        for place in places {
            let record = records[place]
            precondition(self.place(named: record.member.id.name) == place, "\(record.member) is not found")
            precondition(
                place == Self.localPlace
                    || record.member.state.isLive == (record.expiresAt == .distantFuture),
                "only tombstones expire: \(record.member)")
            precondition(nextExpiry <= record.expiresAt, "a tombstone would expire unnoticed")
            guard record.member.state.isLive else { continue }
            sum += record.fingerprint
            precondition(
                livePlace(at: record.member.address) == place, "\(record.member) shares its address")
        }
        precondition(sum == fingerprint, "the fingerprint is not that of the members")
        for (left, right) in zip(places, places.dropFirst()) {
            precondition(
                records[left].member.id.name.precedesInBytes(records[right].member.id.name),
                "\(records[left].member) is not before \(records[right].member)")
        }
    }
}
