import GridIdentity
import GridNode
import GridReplication
import GridStore

/// Makes a command atomic that does the same to each of several keys, such as `MSET`, `DEL` or `MGET`.
///
/// Changes become one transaction. Values are read atomically where the keys have one primary. They take key locks only as a last
/// resort, because those are exclusive, and the readers of a hot key would queue. A count does take them over several primaries,
/// because it would hide that it mixes two states.
struct JointCommand: Sendable {
    /// How often values that are too large for a transaction are read before the client gets `BUSY`.
    private static let maximumAttemptCount = 16

    private let requests: [CacheRequest]
    private let reply: CombinedReply

    /// - Precondition: the requests are all plain reads, or all updates.
    init(_ requests: [CacheRequest], then reply: CombinedReply) {
        (self.requests, self.reply) = (requests, reply)
    }

    /// Returns the command's first step, or `nil` if its requests are to be carried out separately.
    func begin(_ client: inout ClientState) -> CommandOutcome? {
        guard requests.count > 1, let replica = client.facilities.replica,
            requests.firstInvalidKey == nil
        else { return nil }
        guard !reply.isOfUpdates else {
            guard client.changesJointly(at: replica) else { return nil }
            do throws(CommandError) { return try change(at: replica, for: client) } catch {
                client.write(error)
            }
            return .replied
        }
        let keys = requests.map(\.key)
        guard let place = client.placeOfJointRead(of: keys) else {
            guard case .foundCount = reply, Self.readsUnderLocks(keys, client) else { return nil }
            return ask(for: client, isUnderLocks: true)
        }
        guard place == .here, let window = ReadWindow(over: keys, at: replica) else {
            return ask(for: client)
        }
        return .proceed(requests, reading: reply.part) { answers, client in
            window.areUnchanged(keys) ? write(answers, &client) : ask(for: client)
        }
    }

    /// Whether keys that have several primaries can be read under key locks, because the client's node reads from primaries.
    static func readsUnderLocks(_ keys: [[UInt8]], _ client: borrowing ClientState) -> Bool {
        guard keys.count > 1, client.readsOneCopy, let replica = client.facilities.replica
        else { return false }
        return keys.allSatisfy { key in
            ReadWindow.place(ofKeyCount: 1, at: replica) { _ in KeySlot(of: key.span) } != nil
        }
    }

    private func change(at replica: Replica, for client: ClientState) throws(CommandError) -> CommandOutcome {
        let maximum = CrossSlotTransaction.maximumKeyCount
        guard requests.count <= maximum else {
            throw CommandError("ERR at most \(maximum) keys are changed together")
        }
        let updates = requests.compactMap { if case .update(let update, _) = $0 { update } else { nil } }
        do throws(OperationFailure) {
            return transact(try JointChange(updates, at: replica).transaction, for: client)
        } catch {
            throw CommandError(error, isUpdate: true)
        }
    }

    private func transact(_ transaction: SlotTransaction, for client: ClientState) -> CommandOutcome {
        Coordination.carryOut(transaction, for: client) { answers, client throws(CommandError) in
            try conclude(answers, &client)
        }
    }

    /// Has the primary read the keys in a transaction.
    private func ask(for client: ClientState, isUnderLocks: Bool = false) -> CommandOutcome {
        // The reads of a transaction cause no `keymiss` events.
        guard requests.count <= CrossSlotTransaction.maximumKeyCount,
            !client.facilities.keyEvents.selection.contains(.missed)
        else { return readAndCheck() }
        let extent: SlotTransaction.Extent = reply.part == .whole ? .whole : .parts([reply.part])
        let steps = requests.map { SlotTransaction.Step.read(key: $0.key, extent: extent) }
        let isJoint = !client.canDecideTogether(steps.map(\.key))
        guard !isUnderLocks, !isJoint || steps.count <= SlotJoining.maximumKeyCount else {
            return transact(SlotTransaction(steps: steps), for: client)
        }
        return .attempt([.transaction(SlotTransaction(steps: steps, isJoint: isJoint), concern: .one)]) {
            answers, client throws(CommandError) in
            guard case .failed(let failure) = answers[0] else {
                return try conclude(answers[0].steps, &client)
            }
            // A joint request fails so if its answer is large, or its slots no longer share a primary that answers.
            if failure == .notReady { return readAndCheck() }
            guard failure.leavesWriteInDoubt else { throw CommandError(failure, isUpdate: false) }
            // The primary is out of reach. Like any read, the command then takes what other owners have.
            return .proceed(requests, reading: reply.part) { write($0, &$1) }
        }
    }

    /// Reads the keys separately, and then has their primary check that none has changed.
    private func readAndCheck(attemptCount: Int = 1) -> CommandOutcome {
        .proceed(requests, reading: reply.part) { answers, client in
            var named: Set<SlotTransaction.Requirement> = []
            let requirements = zip(requests, answers).map {
                SlotTransaction.Requirement(key: $0.key, version: $1.entry?.version)
            }
            let distinct = requirements.filter { named.insert($0).inserted }
            return Coordination.check(distinct, for: client) { result, client throws(CommandError) in
                guard result == nil else { return write(answers, &client) }
                guard attemptCount < Self.maximumAttemptCount else {
                    throw CommandError(
                        "BUSY others changed the keys \(attemptCount) times meanwhile; try again later")
                }
                return readAndCheck(attemptCount: attemptCount + 1)
            }
        }
    }

    /// Ends the command with the answers to the steps of its transaction.
    private func conclude(_ answers: [CacheAnswer]?, _ client: inout ClientState) throws(CommandError)
        -> CommandOutcome
    {
        guard let answers else { throw CommandError(.notReady, isUpdate: reply.isOfUpdates) }
        // The answer of another member holds only as many bytes as the largest value.
        let isTruncated = answers.contains { if case .failed(.valueTooLarge) = $0 { true } else { false } }
        return isTruncated && !reply.isOfUpdates ? readAndCheck() : write(answers, &client)
    }

    private func write(_ answers: [CacheAnswer], _ client: inout ClientState) -> CommandOutcome {
        client.write(reply, answers)
        return .replied
    }
}

extension ClientState {
    /// Where keys are read at one instant; `nil` if they are read separately.
    func placeOfJointRead(of keys: [[UInt8]]) -> ReadWindow.Place? {
        guard keys.count > 1, readsOneCopy, let replica = facilities.replica else { return nil }
        return ReadWindow.place(ofKeyCount: keys.count, at: replica) {
            let key = keys[$0]
            return KeySlot(of: key.span)
        }
    }

    /// Whether changes of several keys form a transaction; the concern `local` does not wait for other members.
    func changesJointly(at replica: Replica) -> Bool { writeConcern != .local || replica.slots.isAlone }
}
