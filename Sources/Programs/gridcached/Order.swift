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

/// What has the program do something else than serve.
enum Order: Sendable {
    /// Read the settings and the files that they name again.
    case reload
    case end(Ending)
}

/// Why the program ends.
enum Ending: Sendable {
    case signal(ControlSignal)
    /// Somebody asked for it by HTTP.
    case `operator`(isRestart: Bool)
    case replaced(by: Member)
    /// A port cannot be served; `event` is how the log calls that.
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
    /// Has the first signal end the program in good order, and the second one at once; SIGHUP has it read its settings again.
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
