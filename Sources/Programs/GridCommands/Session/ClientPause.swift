private import GridCollections
import GridDeterminism

/// Until when the clients of a node have to wait, if an operator wants that; from any thread.
final class ClientPause: Sendable {
    private struct Order {
        var end: WallTime
        /// Whether only those wait who want to change something.
        var isForWrites: Bool
    }

    private let order = Locked<Order?>(nil)
    private let supervision: Supervision

    init(_ supervision: Supervision) { self.supervision = supervision }

    /// Whether anybody may have to wait.
    var mayHold: Bool { supervision[.pause] }

    /// Has clients wait; of two pauses at a time the later end holds, and for all clients if one of them is.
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

    /// Until when a command has to wait; `nil` when it has not.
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
    /// Until when a request has to wait; `nil` when it has not.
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
    /// Whether the command may change entries, or tell others something.
    fileprivate var mayWrite: Bool {
        flags.contains(.writes) || publishes || keys.isOfScript && !flags.contains(.readsOnly)
    }
}
