import GridDeterminism
private import Synchronization

/// What recent calls of a script have shown about the cheapest way to run it; no result depends on that.
final class ScriptHabits: Sendable {
    /// How long a habit is remembered.
    private static let lifetime = Duration.seconds(10)

    /// In milliseconds of the wall clock.
    private let undeclaredUntil = Atomic<UInt64>(0)
    private let locksUntil = Atomic<UInt64>(0)
    private let hasFailedOnGuesses = Atomic(false)

    /// Whether it needs more than its declared keys; it then runs at the entry node, and once before any key is read.
    func usesUndeclaredKeys(at now: WallTime) -> Bool {
        now.milliseconds < undeclaredUntil.load(ordering: .relaxed)
    }

    func noteUndeclaredKeys(at now: WallTime) {
        undeclaredUntil.store((now + Self.lifetime).milliseconds, ordering: .relaxed)
    }

    /// Whether it has had a conflict, or has needed locks for its commit; it then takes them before it reads.
    func needsLocks(at now: WallTime) -> Bool { now.milliseconds < locksUntil.load(ordering: .relaxed) }

    func noteLocks(at now: WallTime) {
        locksUntil.store((now + Self.lifetime).milliseconds, ordering: .relaxed)
    }

    /// Whether no guessed answer has led it to its time or memory limit.
    var toleratesGuesses: Bool { !hasFailedOnGuesses.load(ordering: .relaxed) }

    func noteFailureOnGuesses() { hasFailedOnGuesses.store(true, ordering: .relaxed) }
}
