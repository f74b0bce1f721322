import GridDeterminism
import GridIdentity
import GridNode
import GridReplication
import GridStore

/// Adds the memcached commands whose handlers return ``CommandOutcome/conclude(_:then:)`` to a ``Pipeline``.
///
/// Clients rely on the order across keys, for example by storing a value and then its index. So only reads, or commands for one key,
/// are under way together.
struct MemcachedRun {
    /// What a command needs to write its reply after later commands have begun.
    final class Reply: Sendable {
        private let conclusion: CommandConclusion
        private let isUpdate: Bool
        private let isSilent: Bool
        private let frame: BinaryFrame?

        fileprivate init(
            _ conclusion: @escaping CommandConclusion, isUpdate: Bool, of client: borrowing ClientState
        ) {
            (self.conclusion, self.isUpdate) = (conclusion, isUpdate)
            (isSilent, frame) = (client.isSilent, client.binaryFrame)
        }

        func write(_ answers: [CacheAnswer], to client: inout ClientState) {
            (client.isSilent, client.binaryFrame) = (isSilent, frame)
            _ = client.goOn(
                { answers, client throws(CommandError) in
                    try self.conclusion(answers, &client)
                    return .replied
                }, after: answers, isUpdate: isUpdate)
            (client.isSilent, client.binaryFrame) = (false, nil)
        }
    }

    let replica: Replica
    let tally: CommandTally
    let now: WallTime

    /// Takes the request that the parser holds; returns `false`, having done nothing, if it must wait for those before it.
    @inline(never)
    func takeRequest(
        of parser: borrowing RESPParser, for client: inout ClientState, into pipeline: inout Pipeline,
        waking woken: inout [Outbox]
    ) -> Bool {
        guard !pipeline.isEmpty || !parser.isDrained && !replica.slots.isAlone,
            pipeline.hasRoom(forStepCount: 1), let command = ItemCommand(in: parser, of: &client, at: replica)
        else { return false }
        client.now = now
        command.select(for: &client)
        defer { (client.isSilent, client.binaryFrame) = (false, nil) }
        // The general path meets the same error again, and writes it.
        guard case .conclude(let requests, let conclusion)? = try? command.handler(parser.request, &client),
            pipeline.hasRoom(forStepCount: requests.count)
        else { return false }
        let steps = requests.compactMap { step(for: $0, in: pipeline) }
        guard steps.count == requests.count else { return false }
        let (buffer, range) = parser.spelling
        let spelling = buffer.span.extracting(range)
        let start = tally.startOfPlainCall(of: command.place, at: now)
        pipeline.beginCommand(spelling: spelling)
        for (request, key, operand) in steps {
            pipeline.add(
                request, key: key.span, operand: operand.span, spelling: spelling, by: Executor(replica),
                at: now, waking: &woken)
        }
        let reply = Reply(conclusion, isUpdate: requests.contains(where: \.isUpdate), of: client)
        pipeline.endCommand(
            replying: .memcached(reply), of: command.place, since: start, spelling: spelling, at: now)
        return true
    }

    /// The request in the form that the pipeline takes; `nil` if it has none, or may not begin yet.
    private func step(for request: CacheRequest, in pipeline: borrowing Pipeline)
        -> (request: KeyRequest, key: [UInt8], operand: [UInt8])?
    {
        let key = request.key
        // A chain may be retried as a transaction, which does not see leases.
        if case .update(let update, _) = request, update.labelling == .leasing { return nil }
        guard Replica.isValid(keyByteCount: key.count), !request.hasOptions,
            let (action, operand) = request.action(reading: .whole)
        else { return nil }
        let step = KeyRequest(action, replica.fingerprint(of: key.span))
        return pipeline.couldReorder(step.fingerprint, isUpdate: step.isUpdate) ? nil : (step, key, operand)
    }
}
