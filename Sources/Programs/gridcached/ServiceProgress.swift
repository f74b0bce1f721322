import GridDeterminism

/// What the service manager is told as a node starts, runs and stops.
///
/// `READY=1` ends `systemctl start` and `restart`, on which a rolling restart acts, so it waits until the node is ready. Meanwhile
/// the node asks for more time for as long as its threads respond: it may serve and hold keys, and a restart would only empty it.
struct ServiceProgress {
    private enum Phase {
        case starting(extendedAt: Instant?)
        case running
        case stopping
    }

    /// How long the supervisor is asked to wait each time: systemd's default for a whole start.
    private static let startExtension = Duration.seconds(90)
    /// How often that request is repeated.
    private static let extensionInterval = Duration.seconds(2)

    private var phase = Phase.starting(extendedAt: nil)
    private var status = ""

    /// Whether the node has neither been ready nor begun to stop.
    var isStarting: Bool {
        guard case .starting = phase else { return false }
        return true
    }

    /// The news of a node whose threads respond; `obstacle` says why it is not ready, and is `nil` if it is.
    mutating func observe(obstacle: String?, memberCount: Int, at now: Instant) -> [ServiceSupervisor.State] {
        let serving = memberCount == 1 ? "serving alone" : "serving as one of \(memberCount) members"
        let latest = obstacle.map { "not ready: \($0)" } ?? serving
        let isChanged = latest != status
        status = latest
        switch phase {
        case .starting where obstacle == nil:
            phase = .running
            return [.ready, .status(latest)]
        case .starting(let extendedAt):
            guard isChanged || extendedAt.map({ $0 + Self.extensionInterval <= now }) ?? true else {
                return []
            }
            phase = .starting(extendedAt: now)
            return [.starting(within: Self.startExtension), .status(latest)]
        case .running: return isChanged ? [.status(latest)] : []
        case .stopping: return []
        }
    }

    /// The news after a reload, which does not make a starting node ready.
    var afterReload: [ServiceSupervisor.State] {
        switch phase {
        case .running: [.ready]
        case .starting, .stopping: []
        }
    }

    /// The news of a shutdown that takes at most `limit`.
    mutating func stop(within limit: Duration) -> [ServiceSupervisor.State] {
        phase = .stopping
        return [.stopping(within: limit), .status("leaving the cluster")]
    }
}
