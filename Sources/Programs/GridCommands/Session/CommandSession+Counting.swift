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
    mutating func countErrors(isRejected: Bool) {
        for error in client.reply.takeErrors() {
            tally.countError(error.kind, of: error.command ?? client.latestCommand, isRejected: isRejected)
        }
    }

    /// Remembers the command that has ended, if it took long.
    mutating func noteDuration(at now: WallTime) {
        hasWaited = false
        guard now > client.now || client.facilities.slowLog.takesEverything else { return }
        client.facilities.slowLog.note(client.transaction.current ?? parser.request, of: client, at: now)
        client.facilities.latencies.note(now.elapsed(since: client.now), at: now)
    }

    /// For how long the client has asked nothing; zero while it waits for a reply or listens to channels.
    package func idleTime(at now: WallTime) -> Duration {
        isWithinCommand || isPostponed || !client.subscriptions.isEmpty
            ? .zero : now.elapsed(since: client.now)
    }
}
