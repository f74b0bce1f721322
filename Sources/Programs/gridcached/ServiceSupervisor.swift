import GridDeterminism
import GridRuntime

/// Whoever started this program and wants to hear how it is doing: systemd, for services of the type `notify`.
///
/// Without one, nothing is sent. Source: sd_notify(3), sd_watchdog_enabled(3).
struct ServiceSupervisor: Sendable {
    enum State: Sendable {
        /// The node is still starting, and needs up to so long from now; a limit that ends later stays.
        case starting(within: Duration)
        /// The node serves, or goes on after it has read its configuration again.
        case ready
        case reloading(since: Instant)
        /// The node ends, which takes at most so long.
        case stopping(within: Duration)
        /// Every thread does what it is asked to.
        case alive
        /// A sentence for whoever looks at the service.
        case status(String)
    }

    private let socketPath: String?
    /// How long the supervisor waits for ``State/alive`` before it takes the program for stuck; `nil` for ever.
    let patience: Duration?

    init(_ environment: [(String, String)], processID: Int32) {
        func value(_ name: String) -> String? { environment.first { $0.0 == name }?.1 }
        socketPath = value("NOTIFY_SOCKET")
        // The variables are inherited, so they name the process that is meant.
        let isMeant = value("WATCHDOG_PID").map { $0 == "\(processID)" } ?? true
        patience = value("WATCHDOG_USEC").flatMap { Int64($0) }
            .flatMap { isMeant && $0 > 0 ? .microseconds($0) : nil }
    }

    var isThere: Bool { socketPath != nil }

    func tell(_ states: State...) {
        guard let socketPath else { return }
        LocalDatagram.send(states.map(Self.text).joined(separator: "\n"), to: socketPath)
    }

    static func text(of state: State) -> String {
        switch state {
        case .starting(let limit): "EXTEND_TIMEOUT_USEC=\(limit.wholeMilliseconds * 1_000)"
        case .ready: "READY=1"
        case .reloading(let start): "RELOADING=1\nMONOTONIC_USEC=\(start.nanoseconds / 1_000)"
        case .stopping(let limit): "STOPPING=1\nEXTEND_TIMEOUT_USEC=\(limit.wholeMilliseconds * 1_000)"
        case .alive: "WATCHDOG=1"
        case .status(let sentence): "STATUS=\(sentence)"
        }
    }
}
