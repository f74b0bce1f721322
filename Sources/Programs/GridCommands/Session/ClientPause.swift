private import GridCollections
import GridDeterminism

/// The `CLIENT PAUSE` state of a node, which any thread may use.
final class ClientPause: Sendable {
    private struct Order {
        var end: WallTime
        /// Whether only write commands are paused.
        var isForWrites: Bool
    }

    private let order = Locked<Order?>(nil)
    private let supervision: Supervision

    init(_ supervision: Supervision) { self.supervision = supervision }

    /// Whether a pause may be in effect.
    var mayHold: Bool { supervision[.pause] }

    /// Pauses clients; overlapping pauses last until the later end, and apply to all commands if either pause does.
    func begin(until end: WallTime, isForWrites: Bool, at now: WallTime) {
        order.withLock { order in
            let former = order.flatMap { $0.end > now ? $0 : nil }
            supervision[.pause] = true
            order = Order(
                end: max(end, former?.end ?? end), isForWrites: isForWrites && former?.isForWrites ?? true)
        }
    }

    func end() {
        order.withLock { order in
            order = nil
            supervision[.pause] = false
        }
    }

    /// Returns when the pause ends for a command, or `nil` if the command need not wait.
    func end(forWrite isWrite: Bool, at now: WallTime) -> WallTime? {
        order.withLock { order in
            guard let current = order else { return nil }
            guard current.end > now else {
                order = nil
                supervision[.pause] = false
                return nil
            }
            return isWrite || !current.isForWrites ? current.end : nil
        }
    }
}

extension ClientState {
    /// Returns when the pause ends for `request`, or `nil` if the request need not wait.
    ///
    /// Requests about the connection never wait, so an operator can end the pause.
    func pauseEnd(of request: RESPRequest, in table: CommandTable, at now: WallTime) -> WallTime? {
        guard facilities.pause.mayHold, request.refusal == nil,
            let command = table.specification(of: request),
            !command.topics.contains(.connection)
        else { return nil }
        let isWrite =
            command.mayWrite
            || command.name == "exec"
                && transaction.queue.contains { table.specification(of: $0)?.mayWrite ?? false }
        return facilities.pause.end(forWrite: isWrite, at: now)
    }
}

extension CommandSpecification {
    /// Whether the command may change entries or publish a message.
    fileprivate var mayWrite: Bool {
        flags.contains(.writes) || publishes || keys.isOfScript && !flags.contains(.readsOnly)
    }
}
