import GridDeterminism

/// Times the command that a session runs alone, outside its pipeline.
struct CallTimer {
    /// When the command in progress began; `nil` if there is none, or if it was rejected.
    var beganAt: Instant?
    /// Whether the current or last command waited for an answer, and that wait has not been accounted for yet.
    var hasWaited = false
    /// Whether a command of the transaction in progress is in the slow log, so that `EXEC` need not be.
    private var hasLoggedPart = false

    /// Counts the call in progress, if any, and logs it if it was slow.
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

    /// Logs a command of a transaction if it waited long enough to count as slow.
    mutating func endPart(_ request: RESPRequest, of client: borrowing ClientState, at now: WallTime) {
        guard now > client.now || client.facilities.slowLog.takesEverything else { return }
        if log(request, of: client, lasting: now.elapsed(since: client.now)), beganAt != nil {
            hasLoggedPart = true
        }
    }

    /// Passes the duration to the latency log and the slow log; returns whether the slow log recorded the command.
    private func log(_ request: RESPRequest, of client: borrowing ClientState, lasting duration: Duration)
        -> Bool
    {
        client.facilities.latencies.note(duration, at: client.now + duration)
        return client.facilities.slowLog.note(
            client.transaction.current ?? request, of: client, lasting: duration)
    }
}
