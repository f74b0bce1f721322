package import GridDeterminism
package import GridIdentity

/// How a node finds the cluster: it asks every seed until one answers.
///
/// A seed is only an address to ask, not a role: the node that finds nobody is the first one. A seed given as a host
/// name may stand for many members, and for others tomorrow. So it is looked up anew for every attempt, by the driver.
package struct SeedContact: Sendable {
    /// A seed, and where it was found when it was last looked up.
    package struct Seed: Hashable, Sendable {
        package let address: NodeAddress
        package fileprivate(set) var targets: [NodeAddress]
        /// Whether a member was ever known there.
        package fileprivate(set) var isMet = false
    }

    /// Without the node's own address.
    package private(set) var seeds: [Seed]
    /// Where members were that died and are forgotten, the latest last.
    private(set) var formerAddresses: [NodeAddress] = []
    /// Whether the node may act as a member: a seed answered, there is none to ask, or none answered for so long
    /// that this node seems to be the first.
    package private(set) var isJoined: Bool
    /// When to ask again; `nil` once a seed has answered.
    package private(set) var nextAttempt: Instant?
    /// When to look the host names up again, although each leads to a member: it may lead to others, too.
    private(set) var nextLookUpAt: Instant

    private let graceEndsAt: Instant
    private var backoff: Backoff

    package init(addresses: [NodeAddress], at now: Instant, configuration: MembershipConfiguration) {
        seeds = addresses.map { Seed(address: $0, targets: $0.isNumeric ? [$0] : []) }
        isJoined = addresses.isEmpty
        nextAttempt = addresses.isEmpty ? nil : now
        graceEndsAt = now + configuration.founderGracePeriod
        nextLookUpAt = addresses.allSatisfy(\.isNumeric) ? .distantFuture : now + Self.lookUpInterval
        backoff = Backoff(
            from: configuration.joinRetryInterval, to: configuration.maximumReconnectInterval)
    }

    private static let lookUpInterval = Duration.seconds(30)
    private static let maximumFormerCount = 32

    /// The host names to be looked up again, if it is time.
    mutating func takeNames(at now: Instant) -> [NodeAddress] {
        guard nextLookUpAt <= now else { return [] }
        nextLookUpAt = now + Self.lookUpInterval
        return seeds.map(\.address).filter { !$0.isNumeric }
    }

    /// When ``reachedDeadline(at:using:)`` is due.
    package var deadline: Instant {
        min(nextAttempt ?? .distantFuture, isJoined ? .distantFuture : graceEndsAt)
    }

    /// Whether it is time to ask all seeds again.
    package mutating func reachedDeadline(at now: Instant, using random: inout SeededRandom) -> Bool {
        if now >= graceEndsAt { isJoined = true }
        guard let attempt = nextAttempt, now >= attempt else { return false }
        nextAttempt = now + backoff.next(using: &random)
        return true
    }

    /// Notes where a host name was found.
    package mutating func found(_ seed: NodeAddress, at targets: [NodeAddress]) {
        for index in seeds.indices where seeds[index].address == seed { seeds[index].targets = targets }
    }

    /// Notes at which seeds members are known.
    mutating func meet(_ isKnown: (NodeAddress) -> Bool) {
        for index in seeds.indices where !seeds[index].isMet {
            seeds[index].isMet =
                isKnown(seeds[index].address) || seeds[index].targets.contains(where: isKnown)
        }
    }

    /// Goes on asking where a member was that has been dead for so long that it is forgotten.
    ///
    /// One that answers leads to all who are with it, so the latest addresses are enough.
    mutating func forgot(memberAt address: NodeAddress) {
        formerAddresses.removeAll { $0 == address }
        if formerAddresses.count == Self.maximumFormerCount { formerAddresses.removeFirst() }
        formerAddresses.append(address)
    }

    /// Ends that where members are known again.
    mutating func meetFormer(_ isKnown: (NodeAddress) -> Bool) { formerAddresses.removeAll(where: isKnown) }

    /// Notes that a member of the cluster answered.
    package mutating func receivedAnswer() {
        isJoined = true
        nextAttempt = nil
    }
}
