import Foundation
import GridCollections

/// The running servers that this program has started, which it kills when it is interrupted.
///
/// They have process groups of their own, so an interrupt from the terminal does not reach them.
final class ChildProcesses: Sendable {
    static let shared = ChildProcesses()

    private let identifiers = Locked<Set<pid_t>>([])
    private let sources = Locked<[any DispatchSourceSignal]>([])

    private init() {
        // A write to a server that has died must fail, and not end this program before its other servers.
        signal(SIGPIPE, SIG_IGN)
        for number in [SIGINT, SIGTERM] {
            signal(number, SIG_IGN)
            sources.withLock { sources in
                let source = DispatchSource.makeSignalSource(
                    signal: number, queue: DispatchQueue(label: "signals"))
                source.setEventHandler { Self.shared.killAll(andExitWith: 128 + number) }
                source.activate()
                sources.append(source)
            }
        }
    }

    func insert(_ identifier: pid_t) { identifiers.withLock { _ = $0.insert(identifier) } }

    func remove(_ identifier: pid_t) { identifiers.withLock { _ = $0.remove(identifier) } }

    private func killAll(andExitWith status: Int32) {
        identifiers.withLock { identifiers in
            for identifier in identifiers { kill(identifier, SIGKILL) }
            exit(status)
        }
    }
}
