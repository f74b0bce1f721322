import GridReplication
import GridWire

// Wire 1.0 has no forwarded requests or replica queries. These methods translate them to its updates, transactions and reads.

extension WireWriter {
    /// Writes the message as a request of wire 1.0, which has no deadline.
    ///
    /// - Precondition: the operation is not a read.
    mutating func write(legacy message: ForwardedMessage) {
        write(message.concern.rawValue)
        switch message.operation {
        case .update(let update): write(update)
        case .transaction(let transaction): write(transaction, isLegacy: true)
        case .read: preconditionFailure("wire 1.0 has no ordered reads")
        }
        write(UInt8(message.options.hopCount > 0 || message.options.insists ? 1 : 0))
        if message.options.wantsInvalidation { write(UInt8(1)) }
    }

    /// Writes an answer of wire 1.0, which knows only a result and "not the owner".
    mutating func write(legacy answer: ForwardedAnswer) {
        guard case .decided(let decided, _) = answer else { return write(UpdateAnswer.notOwner) }
        write(UpdateAnswer.decided(decided.withoutLabels))
    }
}

extension WireReader {
    /// Reads an update or a transaction of wire 1.0; if another member has passed it on, the receiver must execute it.
    @_lifetime(self: copy self)
    mutating func readLegacyForwardedMessage(kind: UInt8, timeout: Duration) throws(WireError)
        -> ForwardedMessage
    {
        let concern = WriteConcern(rawValue: try readUInt8()) ?? .one
        let operation: KeyOperation =
            kind == DataKind.transaction
            ? .transaction(try readSlotTransaction()) : .update(try readEntryUpdate())
        var options = ForwardedRequestOptions()
        options.insists = remainingByteCount > 0 ? try readUInt8() == 1 : false
        options.wantsInvalidation = remainingByteCount > 0 ? try readUInt8() == 1 : false
        return ForwardedMessage(operation: operation, concern: concern, options: options, timeout: timeout)
    }

    @_lifetime(self: copy self)
    mutating func readLegacyForwardedAnswer() throws(WireError) -> ForwardedAnswer {
        if case .decided(let answer) = try readUpdateAnswer() { .decided(answer) } else { .notPrimary }
    }

    /// Reads the answer to the plain read that takes the place of a replica query.
    @_lifetime(self: copy self)
    mutating func readLegacyQueryResponse() throws(WireError) -> ReplicaQueryResponse {
        let (answer, _, marks) = (try readReplicaAnswer(), try readOwnerMark(), try readMarks())
        return ReplicaQueryResponse(
            holdsKey: answer.form != nil, entry: answer.form, marks: marks,
            isSynced: answer == .nothing(isSynced: true))
    }
}
