private import GridDeterminism

extension EventLoop {
    /// The timer of one call; confined to the thread of its loop.
    private final class Appointment: @unchecked Sendable {
        // `@unchecked Sendable`: only jobs of the loop touch it.
        var timer: LoopTimer?
    }

    /// Calls `body` once, with `true` after `delay` or with `false` if the loop stops first; from any thread.
    ///
    /// - Returns: a closure that cancels the call, unless the call has already begun.
    package func schedule(after delay: Duration, _ body: @escaping @Sendable (Bool) -> Void)
        -> @Sendable () -> Void
    {
        let appointment = Appointment()
        let isTaken = submit { [self] in
            guard !isStopping else { return body(false) }
            let timer = LoopTimer(on: self)
            appointment.timer = timer
            timer.onLoopStop = { body(false) }
            timer.onFire = {
                appointment.timer.take()?.close()
                body(true)
            }
            timer.arm(at: now + delay)
        }
        if !isTaken { body(false) }
        return { [self] in submit { appointment.timer.take()?.close() } }
    }
}
