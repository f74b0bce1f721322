import GridCollections
import GridDeterminism
import GridRuntime

/// The service manager that started this program and receives its status: systemd, for services of the type `notify`.
///
/// Without one, nothing is sent. Source: sd_notify(3), sd_watchdog_enabled(3).
final class ServiceSupervisor: Sendable {
    enum State: Hashable, Sendable {
        /// The node is still starting, and needs up to this much more time; it never shortens the current timeout.
        case starting(within: Duration)
        /// The node is ready, or goes on after it has read its configuration again.
        case ready
        case reloading(since: Instant)
        /// The node is shutting down, which takes at most this long.
        case stopping(within: Duration)
        /// The watchdog ping: every thread of the node is responsive.
        case alive
        /// The status line that `systemctl status` shows.
        case status(String)
    }

    private let socketPath: String?
    /// The watchdog timeout: how long the supervisor waits for ``State/alive``; `nil` without a watchdog.
    let watchdogTimeout: Duration?
    private let progress = Locked(ServiceProgress())

    init(_ environment: [(String, String)], processID: Int32) {
        func value(_ name: String) -> String? { environment.first { $0.0 == name }?.1 }
        socketPath = value("NOTIFY_SOCKET")
        // Child processes inherit the variables, so `WATCHDOG_PID` says which process the watchdog applies to.
        let isMeant = value("WATCHDOG_PID").map { $0 == "\(processID)" } ?? true
        watchdogTimeout = value("WATCHDOG_USEC").flatMap { Int64($0) }
            .flatMap { isMeant && $0 > 0 ? .microseconds($0) : nil }
    }

    var isThere: Bool { socketPath != nil }

    var isStarting: Bool { progress.withLock { $0.isStarting } }

    func tell(_ state: State) { tell { _ in [state] } }

    /// Sends what `news` returns; under the lock, so that the messages arrive in the order of the changes.
    func tell(_ news: (inout ServiceProgress) -> [State]) {
        guard let socketPath else { return }
        progress.withLock { progress in
            let lines = news(&progress).map(Self.text)
            if !lines.isEmpty { LocalDatagram.send(lines.joined(separator: "\n"), to: socketPath) }
        }
    }

    static func text(of state: State) -> String {
        switch state {
        case .starting(let limit): "EXTEND_TIMEOUT_USEC=\(limit.wholeMilliseconds * 1_000)"
        case .ready: "READY=1"
        case .reloading(let start): "RELOADING=1\nMONOTONIC_USEC=\(start.nanoseconds / 1_000)"
        case .stopping(let limit): "STOPPING=1\nEXTEND_TIMEOUT_USEC=\(limit.wholeMilliseconds * 1_000)"
        case .alive: "WATCHDOG=1"
        case .status(let sentence):
            "STATUS=" + sentence.split(whereSeparator: \.isNewline).joined(separator: " ")
        }
    }
}
