import GridDeterminism
import GridIdentity

/// The routes to peers: for each address, its connections and when another attempt to connect may be made.
///
/// A route is kept while it has connections or its last attempt failed recently. So memory grows with the connections,
/// whatever addresses peers claim.
struct RouteTable: Sendable {
    /// The number of routes below which no sweep for obsolete routes runs.
    private static let minimumSweepCount = 64

    /// The hashes of the addresses of `routes` in ascending order, in a separate array because the binary search reads only them.
    private var hashes: [UInt64] = []
    /// In the order of `hashes`.
    private var routes: [Route] = []
    /// The number of routes at which the next sweep runs.
    private var sweepCount = Self.minimumSweepCount

    /// The number of routes.
    var count: Int { routes.count }

    /// The addresses that have connections, or had some recently.
    var addresses: [NodeAddress] { routes.map(\.address) }

    /// The first connection to `address` that is preferred, or else the first.
    func link(to address: NodeAddress, where isPreferred: (LinkID) -> Bool) -> LinkID? {
        guard let index = existingIndex(of: address) else { return nil }
        let links = routes[index].links
        return links.count == 1 ? links[0] : links.first(where: isPreferred) ?? links.first
    }

    /// All connections to `address`.
    func links(to address: NodeAddress) -> [LinkID] {
        existingIndex(of: address).map { routes[$0].links } ?? []
    }

    /// Whether a connection to `address` may be tried.
    func mayAttempt(_ address: NodeAddress, at now: Instant) -> Bool {
        existingIndex(of: address).map { now >= routes[$0].nextAttempt } ?? true
    }

    /// Allows the next attempt to connect to `address` at once.
    mutating func skipBackoff(of address: NodeAddress) {
        if let index = existingIndex(of: address) { routes[index].nextAttempt = .zero }
    }

    /// Adds a connection.
    mutating func add(_ link: LinkID, to address: NodeAddress, at now: Instant) {
        if routes.count >= sweepCount { sweep(at: now) }
        let (index, isKnown) = position(of: address)
        if !isKnown {
            hashes.insert(address.stableHash, at: index)
            routes.insert(Route(address: address), at: index)
        }
        routes[index].links.append(link)
    }

    /// Puts a connection before the others to `address`, if it is one of them.
    mutating func prefer(_ link: LinkID, to address: NodeAddress) {
        guard let index = existingIndex(of: address),
            let place = routes[index].links.firstIndex(of: link)
        else { return }
        routes[index].links.swapAt(0, place)
    }

    /// Removes a connection without delaying the next attempt to connect.
    mutating func remove(_ link: LinkID, to address: NodeAddress) {
        guard let index = existingIndex(of: address) else { return }
        routes[index].links.removeAll { $0 == link }
        if routes[index].links.isEmpty, routes[index].retryDelay == nil { _ = remove(at: index) }
    }

    /// Removes a connection that failed; the next attempt has to wait, longer each time.
    mutating func removeFailed(
        _ link: LinkID, to address: NodeAddress, at now: Instant, _ configuration: LinkConfiguration
    ) {
        guard let index = existingIndex(of: address) else { return }
        routes[index].links.removeAll { $0 == link }
        routes[index].backOff(at: now, configuration)
    }

    /// Since when `address` has been silent on connections that have failed; it is cleared when a connection is established.
    subscript(silenceAt address: NodeAddress) -> Instant? {
        get { existingIndex(of: address).flatMap { routes[$0].silentSince } }
        set { if let index = existingIndex(of: address) { routes[index].silentSince = newValue } }
    }

    /// Removes the route to `address`, and returns its connections.
    mutating func removeAll(to address: NodeAddress) -> [LinkID] {
        existingIndex(of: address).map { remove(at: $0).links } ?? []
    }

    /// Resets the backoff and the silence of `address`, because a connection to it has been established.
    mutating func succeeded(_ address: NodeAddress) {
        if let index = existingIndex(of: address) {
            (routes[index].retryDelay, routes[index].silentSince) = (nil, nil)
        }
    }

    // MARK: Private

    private mutating func remove(at index: Int) -> Route {
        hashes.remove(at: index)
        return routes.remove(at: index)
    }

    /// Removes the routes that have no connections and whose backoff is obsolete.
    ///
    /// The next sweep waits for twice the count, so its cost is spread over the additions.
    private mutating func sweep(at now: Instant) {
        routes.removeAll { $0.links.isEmpty && $0.forgettableAt <= now }
        hashes = routes.map { $0.address.stableHash }
        sweepCount = max(Self.minimumSweepCount, routes.count * 2)
    }

    private func existingIndex(of address: NodeAddress) -> Int? {
        let (index, isKnown) = position(of: address)
        return isKnown ? index : nil
    }

    /// The index of the route to `address`, or the index at which to insert it.
    private func position(of address: NodeAddress) -> (index: Int, isKnown: Bool) {
        let hash = address.stableHash
        var low = 0
        var high = hashes.count
        while low < high {
            let middle = (low + high) / 2
            if hashes[middle] < hash { low = middle + 1 } else { high = middle }
        }
        while low < hashes.count, hashes[low] == hash {
            if routes[low].address == address { return (low, true) }
            low += 1
        }
        return (low, false)
    }
}

/// The connections to one address, and the backoff for connecting to it.
private struct Route: Sendable {
    let address: NodeAddress
    var links: [LinkID] = []
    var silentSince: Instant?
    /// How long the last failure made the next attempt wait.
    var retryDelay: Duration?
    var nextAttempt = Instant.zero

    /// The time from which the route may be removed if it has no connections.
    ///
    /// A caller that has waited this long retries so rarely that it does not need the longer delay.
    var forgettableAt: Instant { nextAttempt + (retryDelay ?? .zero) }

    mutating func backOff(at now: Instant, _ configuration: LinkConfiguration) {
        let delay =
            retryDelay.map { min($0 * 2, configuration.maximumRetryDelay) } ?? configuration.minimumRetryDelay
        retryDelay = delay
        nextAttempt = now + delay
    }
}
