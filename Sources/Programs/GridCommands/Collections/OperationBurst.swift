import GridDeterminism
import GridNode
import GridReplication
import GridStore

/// Answers requests for ``PlainOperation``s on keys that this node owns, where they lie; their look-ups wait for memory together.
struct OperationBurst: ~Copyable {
    private let judge: LocalJudge
    private let maximumByteCount: Int
    private var requests = InlineArray<16, OperationRequest?> { _ in nil }
    private var fingerprints = InlineArray<16, KeyFingerprint>(repeating: .placeholder)
    private var (count, index) = (0, 0)
    private var operand = CollectionOperation(.count, of: .hash, reserving: 160)
    /// Where the first request begins that is not answered.
    private var position: Int

    private init(from start: Int, within limits: RESPLimits, by replica: Replica) {
        (judge, position) = (LocalJudge(replica), start)
        // A request here has up to 99 arguments.
        maximumByteCount = limits.maximumArgumentCount >= 99 ? limits.plainRequestByteCount : 0
    }

    /// Answers the requests from `start` on; returns where the first begins that has to go the usual way.
    @inline(never)
    static func answer(
        _ bytes: Span<UInt8>, from start: Int, within limits: RESPLimits, by replica: Replica,
        to client: inout ClientState, countingIn tally: CommandTally, and commandCount: inout UInt64,
        at now: WallTime, waking woken: inout [Outbox]
    ) -> Int {
        var burst = OperationBurst(from: start, within: limits, by: replica)
        while client.facilities.supervision.isIdle {
            if burst.index == burst.count { burst.findRequests(in: bytes, of: tally.table) }
            guard burst.index < burst.count, let request = burst.requests.span[burst.index] else { break }
            let began = tally.startOfPlainCall(of: request.place, at: now)
            client.now = now
            guard burst.answer(request, in: bytes, to: &client, waking: &woken) else { break }
            tally.countPlainCalls(1, of: request.place, since: began)
            (client.latestCommand, commandCount) = (request.place, commandCount + 1)
            if client.reply.hasErrors { tally.countErrors(of: &client, isRejected: false) }
        }
        return burst.position
    }

    private mutating func findRequests(in bytes: Span<UInt8>, of table: borrowing CommandTable) {
        var end = position
        (count, index) = (0, 0)
        while count < requests.count, let request = OperationRequest(in: bytes, at: end, of: table),
            request.items.upperBound &- end <= maximumByteCount,
            let fingerprint = judge.replica.fingerprint(ofOwned: bytes.extracting(request.key))
        {
            (requests[count], fingerprints[count]) = (request, fingerprint)
            (count, end) = (count + 1, request.items.upperBound)
        }
        if count > 1 { judge.replica.prefetch(fingerprints.span.extracting(first: count)) }
    }

    /// Writes the reply to the next request; returns `false`, having done nothing, when it has to go the usual way.
    @inline(__always)
    private mutating func answer(
        _ request: OperationRequest, in bytes: Span<UInt8>, to client: inout ClientState,
        waking woken: inout [Outbox]
    )
        -> Bool
    {
        guard client.reply.byteCount < client.configuration.outputHighWaterByteCount,
            request.spell(in: bytes, into: &operand)
        else { return false }
        let (isRead, reply) = (request.operation.isRead, request.operation.reply)
        let answer = judge.answer(
            UpdateRule(.operate(isRead: isRead), expiry: client.keptExpiry), operand: operand.span,
            forKey: bytes.extracting(request.key), fingerprints.span[index], client.concern(isRead: isRead),
            at: client.now, waking: &woken)
        guard let answer else { return false }
        client.write(isRead ? .collectionRead(reply) : .collectionChange(reply), answer)
        (index, position) = (index + 1, request.items.upperBound)
        return true
    }
}
