import GridDeterminism
import GridIdentity
import GridNode
import GridReplication
import GridStore

/// Answers requests for ``PlainOperation``s on keys that this node owns, where they lie; their look-ups wait for memory together.
struct OperationBurst: ~Copyable {
    private let executor: Executor
    private let maximumByteCount: Int
    private var requests = InlineArray<16, OperationRequest?> { _ in nil }
    private var fingerprints = InlineArray<16, KeyFingerprint>(repeating: .placeholder)
    private var (count, index) = (0, 0)
    private var operand: CollectionOperation
    /// Where the first request begins that is not answered.
    private var position: Int

    /// `nil` unless a request that it could answer begins at `start`; others are looked for only once that is answered.
    @inline(__always)
    private init?(
        in bytes: Span<UInt8>, from start: Int, of table: borrowing CommandTable, within limits: RESPLimits,
        by replica: Replica
    ) {
        // A request here has up to 99 arguments.
        guard limits.maximumArgumentCount >= 99,
            let (request, fingerprint) = Self.request(
                in: bytes, at: start, of: table, upTo: limits.plainRequestByteCount, ownedBy: replica)
        else { return nil }
        operand = CollectionOperation(.count, of: .hash, reserving: 160)
        (executor, position, maximumByteCount) = (Executor(replica), start, limits.plainRequestByteCount)
        (requests[0], fingerprints[0], count) = (request, fingerprint, 1)
    }

    @inline(__always)
    private static func request(
        in bytes: Span<UInt8>, at start: Int, of table: borrowing CommandTable, upTo maximumByteCount: Int,
        ownedBy replica: Replica
    ) -> (OperationRequest, KeyFingerprint)? {
        guard let request = OperationRequest(in: bytes, at: start, of: table),
            request.items.upperBound &- start <= maximumByteCount,
            let fingerprint = replica.fingerprint(ofOwned: bytes.extracting(request.key))
        else { return nil }
        return (request, fingerprint)
    }

    /// Answers the requests from `start` on; returns where the first begins that has to go the usual way.
    @inline(never)
    static func answer(
        _ bytes: Span<UInt8>, from start: Int, within limits: RESPLimits, by replica: Replica,
        to client: inout ClientState, countingIn tally: CommandTally, and commandCount: inout UInt64,
        at now: WallTime, waking woken: inout [Outbox]
    ) -> Int {
        guard var burst = OperationBurst(in: bytes, from: start, of: tally.table, within: limits, by: replica)
        else { return start }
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
        var hasSeveralKeys = false
        while count < requests.count,
            let (request, fingerprint) = Self.request(
                in: bytes, at: end, of: table, upTo: maximumByteCount, ownedBy: executor.replica)
        {
            hasSeveralKeys =
                hasSeveralKeys || count > 0 && fingerprint.slot.index != fingerprints[0].slot.index
            (requests[count], fingerprints[count]) = (request, fingerprint)
            (count, end) = (count + 1, request.items.upperBound)
        }
        if hasSeveralKeys { executor.replica.prefetch(fingerprints.span.extracting(first: count)) }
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
        let answer = executor.answer(
            UpdateRule(.operate(isRead: isRead), expiry: client.keptExpiry), operand: operand.span,
            forKey: bytes.extracting(request.key), fingerprints.span[index], client.concern(isRead: isRead),
            at: client.now, waking: &woken)
        guard let answer else { return false }
        client.write(isRead ? .collectionRead(reply) : .collectionChange(reply), answer)
        (index, position) = (index + 1, request.items.upperBound)
        return true
    }
}
