import GridDeterminism
import GridIdentity

/// Joins and rejoins the cluster: contacts every seed until one answers, and keeps contacting dead members.
///
/// A seed is only an address, not a role: a node that reaches no seed founds the cluster. A host name may resolve to many
/// members, and to different ones later, so the driver resolves it again for every attempt.
///
/// A node without seeds cannot tell its first start from a restart, after which it would serve an empty store beside its cluster. So if it
/// may be called, it waits just as long for a running member to do that; see ``FounderCalls``.
struct SeedContact {
    /// A seed, with the addresses to which it last resolved.
    private struct Seed {
        let address: NodeAddress
        var targets: [NodeAddress]
        /// Whether a member was ever known there.
        var isMet = false
        /// Whether its host name last resolved to this node's address and no other.
        var isOnlyThisNode = false
        /// Whether the seed comes from discovery rather than the configuration, and so may be withdrawn.
        var isDiscovered = false

        func leads(to isKnown: (NodeAddress) -> Bool) -> Bool {
            isKnown(address) || targets.contains(where: isKnown)
        }
    }

    private static let lookUpInterval = Duration.seconds(30)
    private static let maximumFormerCount = 32
    /// The maximum number of a host name's addresses that are contacted after one lookup.
    private static let maximumTargetCount = 16
    private static let maximumHeldCount = 256

    private var isStarted = false
    /// The seeds, without this node's own address.
    private var seeds: [Seed] = []
    /// The addresses of dead members that the table has forgotten, the most recent last.
    private var formerAddresses: [NodeAddress] = []
    /// Whether the node may act as a member: a seed answered, there is nobody to wait for, or nobody answered for so long
    /// that this node seems to be the first.
    private(set) var isJoined = false
    private(set) var graceEndsAt = Instant.distantFuture
    /// When the node ends its wait, and when it does so if another one asks to join.
    private var founding = (at: Instant.distantFuture, ifAskedAt: Instant.distantFuture)
    /// The requests to join that wait until this node has joined.
    private var held: [(request: MembershipMessage, address: NodeAddress)] = []
    /// When to ask again; `nil` once a seed has answered.
    private var nextAttempt: Instant?
    private var joinBackoff: Backoff
    /// When to resolve the host names again even if each leads to a known member, because they may also lead to unknown ones.
    private var nextLookUpAt = Instant.distantFuture
    /// When dead members and missing seeds are contacted next.
    private(set) var nextReconnectAt = Instant.distantFuture
    private var reconnectBackoff: Backoff

    init(_ configuration: MembershipConfiguration) {
        let longest = configuration.maximumReconnectInterval
        // No member keeps tombstones for a node that has reached no seed, and a healthy cluster drops them within seconds. So the node
        // must join soon after the network heals, or its writes would survive even deletes that were made after the healing.
        let first = configuration.joinRetryInterval
        joinBackoff = Backoff(from: first, to: min(first * 2, longest))
        reconnectBackoff = Backoff(from: configuration.reconnectInterval, to: longest)
    }

    /// When ``askIfDue(_:_:)`` has work.
    var deadline: Instant { min(nextAttempt ?? .distantFuture, isJoined ? .distantFuture : founding.at) }

    mutating func start(at addresses: [NodeAddress], _ context: inout MembershipContext) {
        precondition(!isStarted, "a membership starts once")
        isStarted = true
        let discovered = exchange(&seeds, with: []).map(\.address)
        add(addresses, areDiscovered: false, context)
        add(discovered, areDiscovered: true, context)
        isJoined = seeds.isEmpty && !context.configuration.mayBeCalled
        graceEndsAt = context.now + context.configuration.founderGracePeriod
        founding = (graceEndsAt, context.now + context.configuration.founderGracePeriod / 3)
        guard !seeds.isEmpty else { return askForCalls(&context) }
        nextAttempt = context.now
        if !seeds.allSatisfy(\.address.isNumeric) { nextLookUpAt = context.now + Self.lookUpInterval }
        nextReconnectAt = context.now + reconnectBackoff.next(using: &context.random)
    }

    /// Replaces the discovered seeds; returns whether the list of seeds has changed.
    mutating func use(discovered addresses: [NodeAddress], _ context: inout MembershipContext) -> Bool {
        let former = seeds.map(\.address)
        seeds.removeAll { $0.isDiscovered && !addresses.contains($0.address) }
        add(addresses, areDiscovered: true, context)
        guard seeds.map(\.address) != former else { return false }
        if isStarted { reconnectSoon(&context) }
        return true
    }

    private mutating func add(
        _ addresses: [NodeAddress], areDiscovered: Bool, _ context: borrowing MembershipContext
    ) {
        let own = context.local.address
        for address in addresses where address != own {
            guard !seeds.contains(where: { $0.address == address }) else { continue }
            seeds.append(
                Seed(
                    address: address, targets: address.isNumeric ? [address] : [], isDiscovered: areDiscovered
                ))
        }
    }

    mutating func stop() { nextReconnectAt = .distantFuture }

    // MARK: Joining

    /// Asks all seeds to let this node in, as long as none has answered.
    mutating func askIfDue(_ pushPull: inout PushPull, _ context: inout MembershipContext) {
        if context.now >= founding.at { isJoined = true }
        guard let attempt = nextAttempt, context.now >= attempt else { return }
        nextAttempt = context.now + joinBackoff.next(using: &context.random)
        for seed in seeds.map(\.address) {
            if seed.isNumeric { pushPull.request(from: seed, &context) } else { context.emit(.lookUp(seed)) }
        }
    }

    /// Records the addresses to which a seed resolved, and contacts some of those at which no member is known.
    mutating func found(
        _ seed: NodeAddress, at targets: [NodeAddress], _ pushPull: inout PushPull,
        _ context: inout MembershipContext
    ) {
        guard isStarted else { return }
        let others = targets.filter { $0 != context.local.address }
        for index in seeds.indices where seeds[index].address == seed {
            (seeds[index].targets, seeds[index].isOnlyThisNode) = (others, others.isEmpty && !targets.isEmpty)
        }
        // While the node is alone, a name for all members leads only to it, too.
        if context.table.liveCount > 1 { askForCalls(&context) }
        // If a live member advertises the host name itself as its address, the name leads to no other member.
        guard nextAttempt != nil || context.table.livePlace(at: seed) == nil else { return }
        // A node that is still joining also asks the members that have contacted it first.
        var strangers = others.filter { nextAttempt != nil || context.table.livePlace(at: $0) == nil }
        context.random.shuffle(&strangers)
        for target in strangers.prefix(Self.maximumTargetCount) {
            if nextAttempt == nil { ping(target, &context) } else { pushPull.request(from: target, &context) }
        }
    }

    /// Returns whether to handle a message now; a node that waits for a call asks its caller to let it in.
    ///
    /// A request to join is held back instead, because its sender may be as empty as this node. It shortens the wait, so that the
    /// answer comes before the sender gives up.
    mutating func admits(
        _ message: MembershipMessage, from address: NodeAddress, _ pushPull: inout PushPull,
        _ context: inout MembershipContext
    ) -> Bool {
        guard !isJoined, dependsOnCalls(context) else { return true }
        guard case .pushPullRequest = message.content else {
            pushPull.requestIfDue(from: address, &context)
            return true
        }
        founding.at = founding.ifAskedAt
        guard context.now < founding.at else {
            isJoined = true
            return true
        }
        held.removeAll { $0.address == address }
        if held.count < Self.maximumHeldCount { held.append((message, address)) }
        return false
    }

    /// Returns the requests that were held back, once this node has joined.
    mutating func releaseRequests() -> [(request: MembershipMessage, address: NodeAddress)] {
        isJoined && !held.isEmpty ? exchange(&held, with: []) : []
    }

    private func dependsOnCalls(_ context: borrowing MembershipContext) -> Bool {
        guard isStarted, context.configuration.mayBeCalled else { return false }
        return seeds.allSatisfy(\.isOnlyThisNode)
    }

    private func askForCalls(_ context: inout MembershipContext) {
        if dependsOnCalls(context) { context.local.capabilities.insert(.awaitsCalls) }
    }

    /// Notes that a member of the cluster answered.
    mutating func receivedAnswer() {
        isJoined = isStarted
        nextAttempt = nil
    }

    /// Returns the seeds that resolve to an address at which no member has ever been known.
    mutating func findStrangers(in table: MemberTable) -> [NodeAddress] {
        for index in seeds.indices where !seeds[index].isMet {
            seeds[index].isMet = seeds[index].leads { target in
                table.holder(of: target) != nil
                    || table.places.contains { table[$0].member.address == target }
            }
        }
        return seeds.filter { !$0.isMet && !$0.targets.isEmpty }.map(\.address)
    }

    /// The seeds at which ``findStrangers(in:)`` has never found a member, including host names that do not resolve.
    var unanswered: [NodeAddress] { seeds.filter { !$0.isMet && !$0.isOnlyThisNode }.map(\.address) }

    // MARK: Reconnecting

    /// Resets the reconnect backoff after a member departed or moved or the seeds changed, because a seed may now lead to a new node.
    mutating func reconnectSoon(_ context: inout MembershipContext) {
        reconnectBackoff.reset()
        nextReconnectAt = min(nextReconnectAt, context.now + reconnectBackoff.next(using: &context.random))
    }

    /// Keeps the address of a dead member that the table has forgotten for reconnecting, unless a live member has that address.
    ///
    /// One node that answers leads to all members on its side, so the most recent addresses are enough.
    mutating func forgot(_ former: Member, in table: MemberTable) {
        guard isStarted, former.state.isDead, table.livePlace(at: former.address) == nil else { return }
        formerAddresses.removeAll { $0 == former.address }
        if formerAddresses.count == Self.maximumFormerCount { formerAddresses.removeFirst() }
        formerAddresses.append(former.address)
    }

    /// Contacts dead members, and seeds and former addresses that no live member is known at: a few of them, in random order.
    mutating func reconnectIfDue(_ context: inout MembershipContext) {
        guard context.now >= nextReconnectAt else { return }
        let (table, fanout) = (context.table, context.configuration.gossipFanout)
        var dead = (table.deadCount == 0 ? [] : table.places).filter {
            $0 != MemberTable.localPlace && table[$0].member.state.isDead
                && table.livePlace(at: table[$0].member.address) == nil
        }
        formerAddresses.removeAll { table.livePlace(at: $0) != nil }
        // While this node is joining, `askIfDue` contacts the seeds; they count as missing only after one of them has answered.
        let isAsking = nextAttempt != nil
        let missingSeeds = isAsking ? [] : seeds.filter { !$0.leads { table.holder(of: $0) != nil } }
        var missing = missingSeeds.map(\.address) + formerAddresses
        if nextLookUpAt <= context.now {
            nextLookUpAt = context.now + Self.lookUpInterval
            for seed in seeds.map(\.address) where !seed.isNumeric && !missing.contains(seed) {
                context.emit(.lookUp(seed))
            }
        }
        nextReconnectAt = nextLookUpAt
        guard isAsking || !dead.isEmpty || !missing.isEmpty else { return }
        context.random.shuffle(&dead)
        context.random.shuffle(&missing)
        for place in dead.prefix(fanout) {
            context.send(.ping(sequence: context.takeSequence()), toMemberAt: place)
        }
        for seed in missing.prefix(fanout) {
            if seed.isNumeric { ping(seed, &context) } else { context.emit(.lookUp(seed)) }
        }
        nextReconnectAt = min(nextReconnectAt, context.now + reconnectBackoff.next(using: &context.random))
    }

    private func ping(_ address: NodeAddress, _ context: inout MembershipContext) {
        context.send(.ping(sequence: context.takeSequence()), to: address)
    }

    func checkInvariants() {
        precondition(formerAddresses.count <= Self.maximumFormerCount, "\(formerAddresses) are too many")
        precondition(!isStarted || isJoined || deadline != .distantFuture, "the node would never join")
    }
}
