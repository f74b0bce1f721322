package import GridCollections

/// The call and error counts of clients, by command.
package struct CommandStatistics: Hashable, Sendable {
    /// The limit on the distinct error kinds in one tally, as in Redis, because scripts can invent any number of them.
    static let maximumErrorKindCount = 128
    /// What further kinds are counted under, as by Valkey.
    static let furtherErrorKinds = "ERRORSTATS_OVERFLOW"

    /// The counts by full command name, such as `config|get`; unused commands are left out.
    package private(set) var commands: [String: CommandCounts] = [:]
    /// How often there was an error, by its first word.
    package private(set) var errors: [String: UInt64] = [:]
    /// How long calls took, by the full name of the command.
    package var latencies: [String: LatencyCounts] = [:]

    package init() {}

    /// How many errors there were.
    package var errorCount: UInt64 { errors.values.reduce(0, +) }

    /// Adds the counts of `other`, keeping all its error kinds even beyond the limit.
    package mutating func add(_ other: CommandStatistics) {
        for (name, counts) in other.commands { add(counts, of: name) }
        errors.merge(other.errors, uniquingKeysWith: +)
        for (name, counts) in other.latencies { latencies[name, default: LatencyCounts()].add(counts) }
    }

    package mutating func add(_ counts: CommandCounts, of command: String) {
        guard counts != CommandCounts() else { return }
        commands[command, default: CommandCounts()].add(counts)
    }

    package mutating func addErrors(_ count: UInt64, of kind: String) {
        let isToldApart = errors[kind] != nil || errors.count < Self.maximumErrorKindCount
        errors[isToldApart ? kind : Self.furtherErrorKinds, default: 0] += count
    }
}

/// How often a command was called, and what came of it.
package struct CommandCounts: Hashable, Sendable {
    /// Calls that were carried out, with success or not.
    package var callCount: UInt64 = 0
    /// How long they took.
    package var nanoseconds: UInt64 = 0
    /// Calls that were refused before they began.
    package var rejectedCount: UInt64 = 0
    /// Calls that were carried out and answered with an error.
    package var failedCount: UInt64 = 0

    package init(
        callCount: UInt64 = 0, nanoseconds: UInt64 = 0, rejectedCount: UInt64 = 0, failedCount: UInt64 = 0
    ) {
        self.callCount = callCount
        self.nanoseconds = nanoseconds
        self.rejectedCount = rejectedCount
        self.failedCount = failedCount
    }

    fileprivate mutating func add(_ other: CommandCounts) {
        callCount += other.callCount
        nanoseconds += other.nanoseconds
        rejectedCount += other.rejectedCount
        failedCount += other.failedCount
    }
}
