package import GridDeterminism

/// Statistics and slow log entries for finished commands.
extension CommandSession {
    /// Counts the finished call and the errors that it wrote; does nothing while the command is still in progress.
    mutating func endCall(at now: WallTime) {
        guard !isWithinCommand else { return }
        call.end(parser.request, of: client, countingIn: tally, at: now)
        tally.countErrors(of: &client, isRejected: false)
    }

    /// Logs a finished command of a transaction if it was slow.
    mutating func noteWait(until now: WallTime) {
        // `endCall` logs a finished top-level call, and the pipeline and an `ItemRun` log their own commands.
        guard call.beganAt == nil || isWithinCommand else { return }
        if pipeline.isEmpty, client.itemRun == nil { call.endPart(parser.request, of: client, at: now) }
        call.hasWaited = false
    }

    /// Returns how long the client has been idle; zero while it waits for a reply or has subscriptions.
    package func idleTime(at now: WallTime) -> Duration {
        isWithinCommand || isPostponed || !pipeline.isEmpty || !client.subscriptions.isEmpty
            ? .zero : now.elapsed(since: client.now)
    }
}

extension CommandTally {
    func countErrors(of client: inout ClientState, isRejected: Bool) {
        for error in client.reply.takeErrors() {
            countError(error.kind, of: error.command ?? client.latestCommand, isRejected: isRejected)
        }
    }
}

extension ClientState {
    /// The size from which a request may be slow, and is therefore always timed.
    static var largeByteCount: Int { 16 << 10 }

    /// Logs the command that began at ``now`` if it was slow; `bytes` are its request as received.
    ///
    /// It is mutating because the caller would copy the whole state otherwise.
    @inline(never)
    mutating func noteDuration(_ duration: Duration, ofReceived bytes: Span<UInt8>) {
        facilities.slowLog.note(spelled: bytes, of: self, lasting: duration)
        facilities.latencies.note(duration, at: now + duration)
    }
}
