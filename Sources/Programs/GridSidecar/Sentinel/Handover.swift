import GridCollections
import GridDeterminism
import GridReplication
import GridRuntime

/// Moves Sentinel clients from this node to others, for a drain or for `SENTINEL FAILOVER`.
///
/// When go-redis and node-redis learn of another master, they close their busy connections and send the unanswered commands again.
/// So no client may learn of it while this node still executes its commands:
///
/// 1. The node reports that it hands over, on which all Sentinels hold back their answers and events.
/// 2. It answers what the hosts have sent, closes their connections, and lets new ones wait.
/// 3. It reports the hosts' new masters, and the Sentinels go on.
///
/// Confined to the first loop, except where stated.
final class Handover: @unchecked Sendable {
    // `@unchecked Sendable`: the variables are used on the first loop only.

    /// How long the connections may take to close.
    private static let closingTimeout = Duration.seconds(1)
    /// How long a client has to read its last reply, and later its event.
    private static let readingTime = Duration.milliseconds(50)
    /// How long new connections of a host still wait after its move.
    ///
    /// node-redis reconnects to its former master while it asks for the next one, and then resends what it has sent meanwhile.
    private static let discoveryTime = Duration.milliseconds(750)

    private let service: SentinelService
    private let exchange: ReportExchange
    private let loop: EventLoop
    private var wantsDraining = false
    private var wantsSpreading = false
    private var isBusy = false
    private var waiters: [@Sendable () -> Void] = []
    private var moving: [String: MasterRegister.Port] = [:]
    /// The hosts of the last move that had any.
    private var moved: (ports: [String: MasterRegister.Port], until: Instant) = ([:], .zero)
    private var failoverCounts: [UInt64: UInt32] = [:]

    init(_ service: SentinelService, _ exchange: ReportExchange, on loop: EventLoop) {
        (self.service, self.exchange, self.loop) = (service, exchange, loop)
    }

    /// Begins or ends a drain, from any thread; `completion` runs on any thread when the other members know it.
    ///
    /// `isDraining` is read on the first loop, so that of concurrent calls none restores an older state.
    func setDraining(
        _ isDraining: @escaping @Sendable () -> Bool, _ completion: @escaping @Sendable () -> Void
    ) {
        let isTaken = loop.submit { [self] in
            wantsDraining = isDraining()
            waiters.append(completion)
            proceed()
        }
        if !isTaken { completion() }
    }

    /// Has all nodes move their hosts to the preferred masters; from any thread.
    func requestFailover(_ completion: @escaping @Sendable () -> Void) {
        service.share([], changing: { $0.failoverCount &+= 1 }, completion)
    }

    /// Follows the requests for a failover that the members have reported.
    func followMembers() {
        let members = service.register.withLock { $0.lineup.members }
        for member in members {
            // The count of a node that has restarted falls.
            if let known = failoverCounts[member.key], known < member.status.failoverCount {
                wantsSpreading = true
            }
        }
        failoverCounts = Dictionary(members.map { ($0.key, $0.status.failoverCount) }) { first, _ in first }
        if wantsSpreading { proceed() }
    }

    /// Whether a new connection has to wait, because its host is being moved.
    func holdsBack(_ remoteHost: @autoclosure () -> String, at port: MasterRegister.Port) -> Bool {
        if !moved.ports.isEmpty, moved.until <= SystemClock().monotonic { moved.ports = [:] }
        guard !moving.isEmpty || !moved.ports.isEmpty else { return false }
        let remoteHost = remoteHost()
        let host = service.register.withLock { $0.host(at: remoteHost) }
        return moving[host] == port || moved.ports[host] == port
    }

    private func proceed() {
        guard !isBusy else { return }
        let (isLeaving, changesDrain) = (wantsDraining, wantsDraining != exchange.status.isDraining)
        guard Swift.exchange(&wantsSpreading, with: false) || changesDrain else {
            for waiter in Swift.exchange(&waiters, with: []) { waiter() }
            return
        }
        isBusy = true
        // A node that resumes takes no host back, and so has none to give away.
        guard isLeaving || !changesDrain,
            service.register.withLock({ !$0.misplacedHosts(isLeaving: isLeaving).isEmpty })
        else { return report(isLeaving: isLeaving) }
        service.share([], changing: { $0.isHandingOver = true }) { [self] in
            moving = service.register.withLock { $0.misplacedHosts(isLeaving: isLeaving) }
            let ids = service.clients.sendAway(from: Array(moving.keys)) { moving[$0] == $1.port }
            awaitClosing(of: ids, until: SystemClock().monotonic + Self.closingTimeout, isLeaving: isLeaving)
        }
    }

    private func awaitClosing(of ids: [Int64], until deadline: Instant, isLeaving: Bool) {
        guard service.clients.containsAny(of: ids), SystemClock().monotonic < deadline else {
            return after(Self.readingTime) { self.report(isLeaving: isLeaving) }
        }
        after(SentinelService.pollInterval) {
            self.awaitClosing(of: ids, until: deadline, isLeaving: isLeaving)
        }
    }

    private func report(isLeaving: Bool) {
        let hosts = Array(moving.keys)
        service.register.withLock { $0.move(hosts, isLeaving: isLeaving, at: SystemClock().monotonic) }
        exchange.announce(hosts: hosts, changing: { ($0.isDraining, $0.isHandingOver) = (isLeaving, false) })
        { [self] in
            after(hosts.isEmpty ? .zero : Self.readingTime) { [self] in
                if !hosts.isEmpty { moved = (moving, SystemClock().monotonic + Self.discoveryTime) }
                (moving, isBusy) = ([:], false)
                proceed()
            }
        }
    }

    /// If the loop stops first, this ends the waits for a drain instead.
    private func after(_ delay: Duration, _ step: @escaping @Sendable () -> Void) {
        _ = loop.schedule(after: delay) { [self] isDue in
            if isDue { step() } else { for waiter in Swift.exchange(&waiters, with: []) { waiter() } }
        }
    }
}
