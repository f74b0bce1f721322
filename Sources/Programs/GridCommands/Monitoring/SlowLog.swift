private import GridCollections
import GridDeterminism
private import Synchronization

/// The most recent slow commands, for `SLOWLOG`; a duration includes the time spent waiting for other nodes.
package final class SlowLog: Sendable {
    /// The limits to which a logged command is truncated, as in Redis.
    private static let maximumArgumentCount = 32
    private static let maximumArgumentByteCount = 128
    /// A request of up to this many bytes is stored as received, and parsed only when the log is read.
    private static let maximumSpellingByteCount = 1_024

    struct Entry: Hashable, Sendable {
        let number: Int64
        let beganAt: WallTime
        let duration: Duration
        fileprivate let request: Request
        let remoteAddress: String
        let clientName: [UInt8]

        var arguments: [[UInt8]] {
            switch request {
            case .arguments(let arguments): arguments
            case .spelling(let bytes): SlowLog.arguments(spelled: bytes.span)
            }
        }
    }

    /// A logged request; a short one is parsed only when read, because an overloaded node logs every request and few are ever read.
    fileprivate enum Request: Hashable, Sendable {
        case arguments([[UInt8]])
        case spelling([UInt8])
    }

    private struct State {
        /// Holds up to twice `maximumCount` entries, so that the oldest can be dropped in bulk.
        var entries: [Entry] = []
        var nextNumber: Int64 = 0
        var maximumCount = 128
    }

    private let state = Locked(State())
    /// The duration in microseconds from which a command is logged; a negative value turns logging off.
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
                state.entries = Array(state.entries.suffix(min(state.maximumCount, newValue)))
                state.maximumCount = newValue
            }
        }
    }

    /// Logs the command that `client` began if `duration` reaches the threshold; returns whether it does.
    func note(_ request: RESPRequest, of client: borrowing ClientState, lasting duration: Duration) -> Bool {
        guard request.count > 0 else { return false }
        return note(of: client, lasting: duration) { .arguments(Self.arguments(of: request)) }
    }

    /// Logs a keyed command, given as the bytes received, if `duration` reaches the threshold.
    @inline(__always)
    func note(spelled bytes: Span<UInt8>, of client: borrowing ClientState, lasting duration: Duration) {
        _ = note(of: client, lasting: duration) {
            bytes.count <= Self.maximumSpellingByteCount
                ? .spelling([UInt8](copying: bytes))
                : .arguments(Self.arguments(spelled: bytes))
        }
    }

    @inline(__always)
    private func note(of client: borrowing ClientState, lasting duration: Duration, _ request: () -> Request)
        -> Bool
    {
        let threshold = thresholdInMicroseconds
        guard threshold >= 0, duration.wholeNanoseconds / 1_000 >= threshold else { return false }
        let (start, request) = (client.now, request())
        let (address, name) = (client.connection.remoteAddress, client.name)
        state.withLock { state in
            state.entries.append(
                Entry(
                    number: state.nextNumber, beganAt: start, duration: duration, request: request,
                    remoteAddress: address, clientName: name))
            state.nextNumber += 1
            let surplus = state.entries.count - state.maximumCount
            if surplus > state.maximumCount { state.entries.removeFirst(surplus) }
        }
        return true
    }

    private static func arguments(of request: RESPRequest) -> [[UInt8]] {
        (0..<min(request.count, maximumArgumentCount)).map {
            request.publicBytes(at: $0, upTo: maximumArgumentByteCount)
        }
    }

    /// Reads an array of bulk strings that was parsed before; ``RESPParser`` would copy all of it, which may be megabytes.
    ///
    /// Nothing is redacted, because no keyed command takes a password.
    private static func arguments(spelled bytes: Span<UInt8>) -> [[UInt8]] {
        guard case .number(let count, var position) = NumberLine.read(in: bytes, from: 1) else { return [] }
        var kept: [[UInt8]] = []
        while kept.count < min(count, maximumArgumentCount),
            case .number(let byteCount, let start) = NumberLine.read(in: bytes, from: position + 1)
        {
            let rest = bytes.extracting(droppingFirst: start)
            kept.append([UInt8](copying: rest.extracting(first: min(byteCount, maximumArgumentByteCount))))
            position = start + byteCount + 2
        }
        return kept
    }

    /// What is remembered, the latest first.
    var entries: [Entry] { state.withLock { $0.entries.suffix($0.maximumCount).reversed() } }

    func removeAll() { state.withLock { $0.entries = [] } }
}
