import GridDeterminism
private import Synchronization

/// What recent calls of a script have shown about the cheapest way to run it; no result depends on that.
final class ScriptHabits: Sendable {
    /// Something that is remembered for ten seconds of the monotonic clock.
    struct Habit: ~Copyable, Sendable {
        private static var lifetime: Duration { .seconds(10) }

        /// In nanoseconds; zero while there is no habit, so that most calls read no clock.
        private let end = Atomic<UInt64>(0)

        func holds(by timer: LockTimer) -> Bool {
            let noted = end.load(ordering: .relaxed)
            guard noted != 0 else { return false }
            if timer.now().nanoseconds < noted { return true }
            _ = end.compareExchange(expected: noted, desired: 0, ordering: .relaxed)
            return false
        }

        func note(by timer: LockTimer) {
            end.store((timer.now() + Self.lifetime).nanoseconds, ordering: .relaxed)
        }
    }

    /// It needs more than its declared keys; it then runs at the entry node, and once before any key is read.
    let usesUndeclaredKeys = Habit()
    /// It has had a conflict, or has needed locks for its commit; it then takes them before it reads.
    let needsLocks = Habit()
    private let hasFailedOnGuesses = Atomic(false)

    /// Whether no guessed answer has led it to its time or memory limit.
    var toleratesGuesses: Bool { !hasFailedOnGuesses.load(ordering: .relaxed) }

    func noteFailureOnGuesses() { hasFailedOnGuesses.store(true, ordering: .relaxed) }
}
