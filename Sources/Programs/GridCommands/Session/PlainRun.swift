import GridDeterminism
import GridNode
import GridReplication
import GridStore

/// Leaves ``PlainRequest``s to a ``Pipeline`` from where they lie, as a ``KeyedRun`` does with what the parser has found.
struct PlainRun {
    let replica: Replica
    let tally: CommandTally
    let now: WallTime

    /// Adds the requests from `start` on that have at most `limit` bytes; returns where the first begins that is left.
    @inline(never)
    func join(
        _ pipeline: inout Pipeline, from start: Int, in bytes: Span<UInt8>, upTo limit: Int,
        for client: inout ClientState, counting commandCount: inout UInt64, waking woken: inout [Outbox]
    ) -> Int {
        // A client that follows redirections may have to be sent elsewhere.
        guard limit > 0, !client.followsRedirections, client.facilities.supervision.isIdle,
            replica.servesUsers,
            client.reply.byteCount < client.configuration.outputHighWaterByteCount
        else { return start }
        var (request, position) = (PlainRequest(), start)
        let executor = Executor(replica)
        while request.read(bytes, at: position), request.end - position <= limit,
            Replica.isValid(keyByteCount: request.key.count), pipeline.hasRoom(forStepCount: 1)
        {
            let (key, spelling) = (bytes.extracting(request.key), bytes.extracting(position..<request.end))
            let (place, isRead) = (tally.table.place(of: request.command), request.command == .get)
            let began = tally.startOfPlainCall(of: place, at: now)
            let action: KeyRequest.Action =
                isRead
                ? .read(.owners(client.configuration.readLevel), .whole)
                : .update(
                    UpdateRule(
                        .store, expiry: request.expiry(for: client, at: now).map { .at($0) } ?? .never),
                    client.configuration.writeConcern)
            pipeline.beginCommand(spelling: spelling)
            pipeline.add(
                KeyRequest(action, replica.fingerprint(of: key)), key: key,
                operand: bytes.extracting(isRead ? 0..<0 : request.value), spelling: spelling, by: executor,
                at: now,
                waking: &woken)
            pipeline.endCommand(
                replying: .single(isRead ? .value : .okay), of: place, since: began, spelling: spelling,
                at: now)
            (client.now, client.latestCommand, commandCount) = (now, place, commandCount + 1)
            position = request.end
        }
        return position
    }
}

extension PlainRequest {
    /// When the value of a `SET` expires.
    @inline(__always)
    func expiry(for client: borrowing ClientState, at now: WallTime) -> WallTime? {
        lifetimeInMilliseconds > 0
            ? WallTime(milliseconds: now.milliseconds + lifetimeInMilliseconds)
            : client.configuration.defaultTimeToLive.map { now + $0 }
    }
}
