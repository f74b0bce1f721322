import GridReplication

/// Replies to requests that have been answered.
extension ClientState {
    /// Writes an error reply in the client's protocol.
    mutating func write(_ error: CommandError) {
        switch configuration.dialect {
        case .redis, .sentinel: reply.writeError(error.message)
        case .memcached: writeToMemcachedClient(error)
        }
    }

    /// Writes what the server has answered.
    mutating func write(_ answer: AdministrativeAnswer) {
        if answer == .done { return writeOkay() }
        guard configuration.dialect == .memcached else { return answer.write(to: &reply) }
        writeToMemcachedClient(answer)
    }

    /// Writes a plain success reply, such as `OK`, in the client's protocol.
    mutating func writeOkay() {
        switch configuration.dialect {
        case .redis, .sentinel: reply.writeOkay()
        case .memcached: if let binaryFrame { binaryFrame.writeSuccess(to: &reply) } else { writeLine("OK") }
        }
    }

    /// Writes the reply of a command that made one request; a failure is an error, never a missing value.
    @inline(__always)
    mutating func write(_ pending: PendingReply, _ answer: CacheAnswer) {
        if case .failed(let failure) = answer {
            reply.writeError(CommandError(failure, isUpdate: pending.isOfUpdate).message)
        } else {
            pending.write(answer, to: &reply)
        }
    }

    /// Writes the reply of a command that made a request for each of its keys.
    ///
    /// If any request failed the whole reply is an error: a client never sees a failure as a missing value. Requests
    /// beside the failed one may have been carried out; the error says so.
    mutating func write(_ pending: CombinedReply, _ answers: [CacheAnswer]) {
        let error =
            CommandError(failuresOf: answers, isUpdate: pending.isOfUpdates)
            ?? pending.excess(of: answers, over: configuration.maximumReplyByteCount)
        if let error { reply.writeError(error.message) } else { pending.write(answers, to: &reply) }
    }
}
