import Foundation
import Synchronization

/// Holds processes to a fraction of a core as a CPU quota does: each runs for a part of every 100 ms, and is stopped for the rest.
final class ProcessorQuota: Sendable {
    private static let periodInSeconds = 0.1

    private let identifiers: [pid_t]
    /// Locked around each signal, so that none follows ``end()``.
    private let isEnforced = Mutex(true)

    /// The periods of the processes are staggered.
    init(percentage: Int, for identifiers: [pid_t]) {
        self.identifiers = identifiers
        let runSeconds = Self.periodInSeconds * Double(percentage) / 100
        for (index, identifier) in identifiers.enumerated() {
            Thread.detachNewThread { [self] in
                Thread.sleep(
                    forTimeInterval: Self.periodInSeconds * Double(index) / Double(identifiers.count))
                while send(SIGSTOP, to: identifier) {
                    Thread.sleep(forTimeInterval: Self.periodInSeconds - runSeconds)
                    guard send(SIGCONT, to: identifier) else { return }
                    Thread.sleep(forTimeInterval: runSeconds)
                }
            }
        }
    }

    /// Lets the processes run freely; call it before they end.
    func end() {
        isEnforced.withLock { $0 = false }
        for identifier in identifiers { kill(identifier, SIGCONT) }
    }

    private func send(_ signal: Int32, to identifier: pid_t) -> Bool {
        isEnforced.withLock { $0 && kill(identifier, signal) == 0 }
    }
}
