import GridDeterminism

/// Times the command that a session has in progress alone.
struct CallTimer {
    /// Since when a command is in progress that was not refused.
    var beganAt: Instant?
    /// Whether the command, or the last one, had to wait for an answer, and nobody has asked yet how long.
    var hasWaited = false
    /// Whether a command of the transaction in progress is in the slow log, so that `EXEC` need not be.
    private var hasLoggedPart = false

    /// Counts the call, if there is one, and remembers it if it took long.
    mutating func end(
        _ request: RESPRequest, of client: borrowing ClientState, countingIn tally: CommandTally,
        at now: WallTime
    ) {
        guard let start = beganAt.take() else { return }
        let measured = tally.countCall(of: client.latestCommand, since: start)
        let waited = exchange(&hasWaited, with: false) ? now.elapsed(since: client.now) : .zero
        if !exchange(&hasLoggedPart, with: false) {
            _ = log(request, of: client, lasting: max(measured, waited))
        }
    }

    /// Remembers a command within a transaction, if it has waited long.
    mutating func endPart(_ request: RESPRequest, of client: borrowing ClientState, at now: WallTime) {
        guard now > client.now || client.facilities.slowLog.takesEverything else { return }
        if log(request, of: client, lasting: now.elapsed(since: client.now)), beganAt != nil {
            hasLoggedPart = true
        }
    }

    /// Returns whether the command is in the slow log now.
    private func log(_ request: RESPRequest, of client: borrowing ClientState, lasting duration: Duration)
        -> Bool
    {
        client.facilities.latencies.note(duration, at: client.now + duration)
        return client.facilities.slowLog.note(
            client.transaction.current ?? request, of: client, lasting: duration)
    }
}
