import GridAdmin
import GridConfiguration
import GridDriver
import GridIdentity
import GridMembership
import GridRuntime

#if canImport(Glibc)
    private import Glibc
#else
    private import Darwin
#endif

/// A request to the daemon to reload its settings or to shut down.
enum Order: Sendable {
    /// Read the settings and the files that they name again.
    case reload
    case end(Ending)
}

/// Why the program ends.
enum Ending: Sendable {
    case signal(ControlSignal)
    /// An operator requested it over HTTP.
    case `operator`(isRestart: Bool)
    case replaced(by: Member)
    /// A port cannot be served; `event` is the name of the log event.
    case failed(event: String, SocketError)

    /// Whether a process of the same name is to follow at once.
    var isRestart: Bool {
        switch self {
        case .signal(let signal): signal == .restart
        case .operator(let isRestart): isRestart
        case .replaced, .failed: false
        }
    }
}

extension Order {
    /// Installs the signal handlers: the first stop signal shuts down gracefully, a second one exits at once, and SIGHUP reloads.
    ///
    /// Call it on the thread of `loop`.
    static func watchSignals(
        on loop: EventLoop, _ log: EventLog, _ ordered: AsyncStream<Order>.Continuation
    ) {
        do throws(SocketError) {
            let watcher = try SignalWatcher(on: loop)
            var isEnding = false
            watcher.onSignal = { signal in
                if signal == .hangUp {
                    ordered.yield(.reload)
                    return
                }
                if isEnding { _exit(ExitStatus.failure.rawValue) }
                isEnding = true
                ordered.yield(.end(.signal(signal)))
            }
        } catch {
            // Without a watcher the system ends the process at the first signal.
            log.write(LogEvent(.warn, "node.signals_unwatched").with("reason", error))
        }
    }
}

extension ControlSignal: CustomStringConvertible {
    package var description: String {
        switch self {
        case .terminate: "SIGTERM"
        case .interrupt: "SIGINT"
        case .hangUp: "SIGHUP"
        case .restart: "SIGUSR2"
        }
    }
}
