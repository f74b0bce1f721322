package import GridDeterminism

/// What is remembered of commands that have ended.
extension CommandSession {
    /// Counts the call that was in progress, and the errors that were written, unless it goes on.
    mutating func endCall() {
        guard !isWithinCommand else { return }
        if let start = callBeganAt.take() { tally.countCall(of: client.latestCommand, since: start) }
        countErrors(isRejected: false)
    }

    /// Counts the errors that were written since the last time.
    mutating func countErrors(isRejected: Bool) { tally.countErrors(of: &client, isRejected: isRejected) }

    /// Remembers the command that has ended, if it took long.
    mutating func noteDuration(at now: WallTime) {
        hasWaited = false
        // The pipeline does that for its own commands.
        guard pipeline.isEmpty, now > client.now || client.facilities.slowLog.takesEverything else { return }
        client.noteDuration(of: client.transaction.current ?? parser.request, at: now)
    }

    /// For how long the client has asked nothing; zero while it waits for a reply or listens to channels.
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
    /// Remembers a command that began at ``now`` and has ended at `end`, if that is long.
    func noteDuration(of request: RESPRequest, at end: WallTime) {
        facilities.slowLog.note(request, of: self, at: end)
        facilities.latencies.note(end.elapsed(since: now), at: end)
    }

    /// The same for a request as it was received.
    func noteDuration(ofReceived bytes: Span<UInt8>, at end: WallTime) {
        facilities.slowLog.note(spelled: bytes, of: self, at: end)
        facilities.latencies.note(end.elapsed(since: now), at: end)
    }
}
