private import GridCollections
import GridDeterminism
private import Synchronization

/// The last commands that took long, because other nodes had to be waited for.
package final class SlowLog: Sendable {
    /// As Redis shortens them.
    private static let maximumArgumentCount = 32
    private static let maximumArgumentByteCount = 128

    struct Entry: Hashable, Sendable {
        let number: Int64
        let beganAt: WallTime
        let duration: Duration
        let arguments: [[UInt8]]
        let remoteAddress: String
        let clientName: [UInt8]
    }

    private struct State {
        var entries: [Entry] = []
        var nextNumber: Int64 = 0
        var maximumCount = 128
    }

    private let state = Locked(State())
    /// From how many microseconds on a command took long; negative when none does.
    private let threshold = Atomic<Int64>(10_000)
    private let supervision: Supervision

    init(_ supervision: Supervision) { self.supervision = supervision }

    package var thresholdInMicroseconds: Int64 {
        get { threshold.load(ordering: .relaxed) }
        set {
            threshold.store(newValue, ordering: .relaxed)
            supervision[.slowLog] = newValue == 0
        }
    }

    /// Whether every command counts as one that took long.
    var takesEverything: Bool { thresholdInMicroseconds == 0 }

    /// How many commands are remembered.
    package var maximumCount: Int {
        get { state.withLock { $0.maximumCount } }
        set {
            state.withLock { state in
                state.maximumCount = newValue
                state.entries = Array(state.entries.suffix(newValue))
            }
        }
    }

    /// Remembers the command that `client` began, if it took long until `now`.
    func note(_ request: RESPRequest, of client: ClientState, at now: WallTime) {
        let duration = now.elapsed(since: client.now)
        let threshold = thresholdInMicroseconds
        guard threshold >= 0, duration >= .microseconds(threshold), request.count > 0 else { return }
        let arguments = (0..<min(request.count, Self.maximumArgumentCount)).map { index in
            Array(request.publicBytes(at: index).prefix(Self.maximumArgumentByteCount))
        }
        state.withLock { state in
            state.entries.append(
                Entry(
                    number: state.nextNumber, beganAt: client.now, duration: duration, arguments: arguments,
                    remoteAddress: client.connection.remoteAddress, clientName: client.name))
            state.nextNumber += 1
            if state.entries.count > state.maximumCount { state.entries.removeFirst() }
        }
    }

    /// What is remembered, the latest first.
    var entries: [Entry] { state.withLock { $0.entries.reversed() } }

    func removeAll() { state.withLock { $0.entries = [] } }
}
