import GridDeterminism
import GridIdentity
import GridNode
import GridStore

/// Postpones a client's commands on large values while the node is short of buffers for their replies.
///
/// It knows only the values that this node holds. A read at another member waits in the data plane, once the owner has told its size.
struct LargeReplyGate: Sendable {
    private static var largeByteCount: Int { 64 << 10 }
    /// The driver resumes the session when the shortage ends, so this is only an upper bound.
    private static var retryInterval: Duration { .milliseconds(100) }

    /// The command that was found to be large; each look-up counts as a hit, so it is not repeated.
    private var largeCommandNumber: UInt64?
    private let table: CommandTable

    init(_ table: CommandTable) { self.table = table }

    /// Returns when `request` should be tried again, or `nil` if it need not wait.
    @inline(__always)
    mutating func end(
        of request: RESPRequest, number: UInt64, from client: borrowing ClientState, at now: WallTime
    ) -> WallTime? {
        client.facilities.supervision[.shortage]
            ? endInShortage(of: request, number: number, from: client, at: now) : nil
    }

    @inline(never)
    private mutating func endInShortage(
        of request: RESPRequest, number: UInt64, from client: borrowing ClientState, at now: WallTime
    ) -> WallTime? {
        guard request.refusal == nil else { return nil }
        if largeCommandNumber != number {
            let isExec = request.isKeyword("EXEC", at: 0)
            guard isExec || !client.transaction.isQueueing else { return nil }
            var byteCount = 0
            for request in isExec ? client.transaction.queue : [request] where byteCount < Self.largeByteCount
            {
                byteCount += Self.valueByteCount(of: request, from: client, in: table, at: now)
            }
            guard byteCount >= Self.largeByteCount else { return nil }
            largeCommandNumber = number
        }
        return now + Self.retryInterval
    }

    private static func valueByteCount(
        of request: RESPRequest, from client: borrowing ClientState, in table: CommandTable, at now: WallTime
    ) -> Int {
        guard let store = client.facilities.replica?.store, let command = table.specification(of: request),
            command.argumentCounts.contains(request.count)
        else { return 0 }
        let isTouchingRead = command.name == "gat" || command.name == "gats"
        var byteCount = 0
        for index in isTouchingRead ? Array(2..<request.count) : command.keys.indices(in: request)
        where byteCount < largeByteCount {
            let key = client.keySpace.name(of: request.bytes(at: index))
            _ = store.visitEntry(forKey: key.span, store.fingerprint(of: key.span), part: .nothing, at: now) {
                byteCount += $1.byteCount
            }
        }
        return byteCount
    }
}
