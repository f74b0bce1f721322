import Foundation
import GridCommandLine
import Synchronization

/// One connection on a thread of its own that writes and reads small keys in turn, about 400 times a second.
final class PacedClient: Sendable {
    /// What it has seen since it was last asked.
    struct Observations: Sendable {
        var latencies: [Duration] = []
        var errors: [String] = []
    }

    private static let pauseInSeconds = 0.002
    private static let keyCount = 5_000
    /// Valkey stands still for many seconds while it drops the slots that it has given away.
    private static let timeoutInSeconds = 120

    private let observations = Mutex(Observations())
    private let isStopped = Atomic(false)

    /// All its keys begin with `prefix`.
    init(port: UInt16, prefix: String) {
        Thread.detachNewThread { [self] in
            do throws(CommandProblem) { try run(port: port, prefix: prefix) } catch {
                observations.withLock { $0.errors.append(error.message) }
            }
        }
    }

    func takeObservations() -> Observations { observations.withLock { exchange(&$0, with: Observations()) } }

    func stop() { isStopped.store(true, ordering: .relaxed) }

    private func run(port: UInt16, prefix: String) throws(CommandProblem) {
        let socket = try ClientSocket(port: port, timeoutInSeconds: Self.timeoutInSeconds)
        var buffer = [UInt8](repeating: 0, count: 4_096)
        for number in 0... {
            guard !isStopped.load(ordering: .relaxed) else { return }
            let key = "\(prefix)\(number / 2 % Self.keyCount)"
            let start = ContinuousClock.now
            try socket.send(
                RequestForm.command(number.isMultiple(of: 2) ? ["SET", key, "1"] : ["GET", key]))
            // A reply of a few bytes comes in one piece.
            let count = try socket.receive(into: &buffer)
            let reply = buffer[..<count]
            observations.withLock {
                $0.latencies.append(ContinuousClock.now - start)
                if reply.first == UInt8(ascii: "-") {
                    $0.errors.append(String(decoding: reply.dropLast(2), as: UTF8.self))
                }
            }
            Thread.sleep(forTimeInterval: Self.pauseInSeconds)
        }
    }
}
