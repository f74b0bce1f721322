import GridReplication
import GridWire

// A member of wire 1.0 knows no orders and no inquiries. These translate them to its updates, transactions and reads, and back.

extension WireWriter {
    /// Writes the request of wire 1.0 for the same, which has no deadline.
    ///
    /// - Precondition: it is no read.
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

    /// Such a member takes no answer but a decision and "not the owner".
    mutating func write(legacy answer: ForwardedAnswer) {
        guard case .decided(let decided, _) = answer else { return write(UpdateAnswer.notOwner) }
        write(UpdateAnswer.decided(decided.withoutLabels))
    }
}

extension WireReader {
    /// Reads an update or a transaction of wire 1.0; one that was passed on is to be decided by its receiver.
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

    /// Reads the answer to the plain read that stands for an inquiry.
    @_lifetime(self: copy self)
    mutating func readLegacyQueryResponse() throws(WireError) -> ReplicaQueryResponse {
        let (answer, _, marks) = (try readReplicaAnswer(), try readOwnerMark(), try readMarks())
        return ReplicaQueryResponse(
            holdsKey: answer.form != nil, entry: answer.form, marks: marks,
            isSynced: answer == .nothing(isSynced: true))
    }
}
