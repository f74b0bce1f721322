package import GridDeterminism

/// Checks that anti-entropy does its work, and then nothing.
///
/// Once all members agree, every two owners have compared their copies after one round, and have repaired what differed.
/// Two more are allowed for what is lost or comes late. Whatever is still repaired after that is repaired for ever: the
/// owners disagree about what ought to be there.
package struct RepairChecker {
    /// How many rounds the owners have.
    private static let roundCount = 3

    private let repairTimeout: Duration
    private let comparesCopies: Bool
    /// Since when the members agree and have been given what they own; `nil` while they do not.
    package private(set) var agreedSince: Instant?
    private var agreedPlacement: UInt64?
    private var repairedEntryCount: UInt64?
    /// Whether repairs were counted twice after all rounds, so that every rule has had its say.
    package private(set) var isJudged = false

    /// `interval`: how often owners compare their copies, unless the scenario does without it.
    package init(interval: Duration, comparesCopies: Bool) {
        self.comparesCopies = comparesCopies
        repairTimeout = interval * Self.roundCount + .seconds(2)
    }

    /// Whether the owners have had all their rounds.
    package func isDue(at now: Instant) -> Bool {
        agreedSince.map { $0 + repairTimeout <= now } ?? false
    }

    /// Whether any two owners must hold the same now, but for what they evicted themselves.
    ///
    /// A member may evict an entry that it has passed on to some owners only. The others get it when the owners compare
    /// their copies, and not at all when they never do.
    package func expectsEquality(at now: Instant, hasEvictions: Bool) -> Bool {
        isDue(at: now) && (comparesCopies || !hasEvictions)
    }

    /// Takes note of the fingerprint of the placement on which the members agree now; `nil` when they do not.
    package mutating func observe(agreedPlacement placement: UInt64?, at now: Instant) {
        // From one look to the next they may have agreed on another one.
        guard placement != agreedPlacement else { return }
        agreedPlacement = placement
        agreedSince = placement == nil ? nil : now
        repairedEntryCount = nil
        isJudged = false
    }

    /// Checks that the members have agreed for so long that whoever is broken for good no longer changes what they see.
    package func checkRest(at now: Instant) -> String? {
        isDue(at: now) ? nil : "the membership kept changing until the end"
    }

    /// Looks at how many entries have been repaired so far, after the owners have had their rounds.
    package mutating func check(repairedEntryCount count: UInt64) -> String? {
        defer { repairedEntryCount = count }
        guard let former = repairedEntryCount else { return nil }
        isJudged = true
        guard count > former else { return nil }
        return "\(count - former) entries were repaired long after the cluster had settled"
    }
}
