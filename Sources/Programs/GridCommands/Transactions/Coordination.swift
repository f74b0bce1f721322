import GridIdentity
import GridNode
import GridReplication

/// Executes a transaction on any slots: at a single primary if that has all the keys, otherwise under key locks at several.
struct Coordination: Sendable {
    /// Continues with the answer to each step, or with `nil` if a requirement did not hold.
    typealias Continuation =
        @Sendable (_ steps: [CacheAnswer]?, _ client: inout ClientState) throws(CommandError) ->
        CommandOutcome

    private var transaction: CrossSlotTransaction
    private let continuation: Continuation

    /// - Precondition: one primary decides its keys, or the client ``ClientState/canLockKeys``.
    static func carryOut(
        _ transaction: SlotTransaction, for client: ClientState, then continuation: @escaping Continuation
    ) -> CommandOutcome {
        guard let replica = client.facilities.replica,
            max(transaction.steps.count, transaction.requirements.count) > SlotTransaction.maximumStepCount
                || !client.canDecideTogether(slots: transaction.slots)
        else {
            return .proceed([client.decide(transaction)]) { answers, client throws(CommandError) in
                try continuation(answers[0].steps, &client)
            }
        }
        return carryOut(
            CrossSlotTransaction(
                requiring: transaction.requirements, steps: transaction.steps,
                holder: replica.locks.makeHolder(),
                concern: client.writeConcern), then: continuation)
    }

    /// Executes a cross-slot transaction; with `isAbandoned`, only releases the locks of its holder.
    ///
    /// - Precondition: it has keys.
    static func carryOut(
        _ transaction: CrossSlotTransaction, isAbandoned: Bool = false,
        then continuation: @escaping Continuation
    ) -> CommandOutcome {
        var coordination = Coordination(transaction: transaction, continuation: continuation)
        guard
            case .ask(let requests) = isAbandoned
                ? coordination.transaction.abandon() : coordination.transaction.begin()
        else {
            preconditionFailure("a transaction without keys")
        }
        return coordination.ask(requests)
    }

    private func ask(_ requests: [CacheRequest]) -> CommandOutcome {
        .attempt(requests) { answers, client throws(CommandError) in
            var next = self
            switch next.transaction.receive(answers) {
            case .ask(let requests): return next.ask(requests)
            case .ended(.decided(let steps)): return try continuation(steps, &client)
            case .ended(.refused(let failure)): throw CommandError(failure, isUpdate: false)
            case .ended(.torn(let failure)): throw .torn(by: failure)
            }
        }
    }
}

extension CommandError {
    /// The error for a partly applied transaction; no client library knows `TIMEOUT`, so none retries automatically.
    fileprivate static func torn(by failure: OperationFailure?) -> CommandError {
        let cause =
            failure.map {
                CommandError($0, isUpdate: false).message.prefix { $0 != UInt8(ascii: ";") }.drop {
                    $0 != UInt8(ascii: " ")
                }.dropFirst()
            }
            ?? Array("a primary had lost its locks".utf8)[...]
        return CommandError(
            message: Array("TIMEOUT a part of the transaction may have been applied: ".utf8) + cause)
    }
}

extension ClientState {
    /// Whether keys can be read and changed together, by one primary or by several.
    func canTransact(_ keys: [[UInt8]]) -> Bool {
        canDecideTogether(keys) || keys.count <= SlotTransaction.maximumStepCount && canLockKeys
    }

    /// Whether every member supports the key locks of a ``CrossSlotTransaction``.
    var canLockKeys: Bool { facilities.replica?.collections.isOpen == true }
}

extension SlotTransaction {
    /// Returns single-slot transactions that read `keys` if `requirements` hold; with `locking`, the steps only name the keys.
    ///
    /// - Precondition: the key of each requirement is among `keys`.
    static func reads(of keys: [[UInt8]], requiring requirements: [Requirement], only locking: Locking? = nil)
        -> [SlotTransaction]
    {
        let count = CrossSlotTransaction.partKeyCount(of: keys.count)
        let required = Dictionary(grouping: requirements, by: \.key)
        return Dictionary(grouping: keys) { KeySlot(of: $0.span).index }.sorted { $0.key < $1.key }.flatMap {
            _, keys in
            stride(from: 0, to: keys.count, by: count).map { start in
                let part = keys[start...].prefix(count)
                return SlotTransaction(
                    requiring: required.isEmpty ? [] : part.flatMap { required[$0] ?? [] },
                    steps: part.map { .read(key: $0) }, locking: locking)
            }
        }
    }
}
