package import GridDeterminism

/// What is remembered of commands that have ended.
extension CommandSession {
    /// Counts the call that was in progress, and the errors that were written, unless it goes on.
    mutating func endCall(at now: WallTime) {
        guard !isWithinCommand else { return }
        call.end(parser.request, of: client, countingIn: tally, at: now)
        tally.countErrors(of: &client, isRejected: false)
    }

    /// Remembers a command of a transaction that has ended, if it took long.
    mutating func noteWait(until now: WallTime) {
        // The end of a call does that for the call, and the pipeline for its own commands.
        guard call.beganAt == nil || isWithinCommand else { return }
        if pipeline.isEmpty { call.endPart(parser.request, of: client, at: now) }
        call.hasWaited = false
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
    /// From so many bytes on, a request may take long.
    static var largeByteCount: Int { 16 << 10 }

    /// Remembers a command that began at ``now``, as it was received, if `duration` is long.
    @inline(never)
    func noteDuration(_ duration: Duration, ofReceived bytes: Span<UInt8>) {
        facilities.slowLog.note(spelled: bytes, of: self, lasting: duration)
        facilities.latencies.note(duration, at: now + duration)
    }
}
