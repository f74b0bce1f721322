import GridMonitoring

/// Makes ``FamilyCounts`` of all calls, although only some of them are timed.
///
/// A call that was not timed counts like the latest timed one of its command. That is done in bulk, so such a call costs nothing here.
/// Every call that may be slow is timed, so an untimed one counts as a millisecond at most.
struct FamilyLedger: Sendable {
    private struct Command {
        let family: Int
        /// How many of its calls are in the counts.
        var callCount: UInt64 = 0
        var sampleInNanoseconds: UInt64 = 0
    }

    private static let longestUntimedNanoseconds: UInt64 = 1_000_000

    /// One for each ``CommandPlace/number``.
    private var commands: [Command]
    /// One for each family, in their order.
    private var counts = CommandFamily.allCases.map { _ in FamilyCounts() }

    init(of table: CommandTable, in dialect: ClientDialect) {
        let families = [CommandFamily.other] + table.rows.map(CommandFamily.init(of:))
        commands = families.map { family in
            let counted = dialect == .memcached ? .memcached : family
            return Command(family: CommandFamily.allCases.firstIndex(of: counted) ?? 0)
        }
    }

    /// Counts timed calls, which follow `earlierCount` calls of the command.
    mutating func addCalls(
        _ count: UInt64, of place: CommandPlace, nanoseconds: UInt64, after earlierCount: UInt64
    ) {
        let number = Int(place.number)
        catchUp(number, to: earlierCount)
        counts[commands[number].family].addCalls(count, ofNanoseconds: nanoseconds)
        commands[number].callCount += count
        commands[number].sampleInNanoseconds = min(nanoseconds, Self.longestUntimedNanoseconds)
    }

    mutating func addError(_ kind: String, of place: CommandPlace) {
        counts[commands[Int(place.number)].family].addError(ErrorCause(kind: kind))
    }

    /// Returns the counts including untimed calls; `callCount` returns the total calls of the command with a given number.
    mutating func totals(callCount: (Int) -> UInt64) -> [CommandFamily: FamilyCounts] {
        for number in commands.indices { catchUp(number, to: callCount(number)) }
        return Dictionary(uniqueKeysWithValues: zip(CommandFamily.allCases, counts))
    }

    /// Accounts for all calls so far when the caller resets its counters; `takeCallCount` returns a command's count and zeroes it.
    mutating func restart(takeCallCount: (Int) -> UInt64) {
        for number in commands.indices {
            catchUp(number, to: takeCallCount(number))
            commands[number].callCount = 0
        }
    }

    private mutating func catchUp(_ number: Int, to callCount: UInt64) {
        let command = commands[number]
        guard callCount > command.callCount else { return }
        counts[command.family].addCalls(
            callCount - command.callCount, ofNanoseconds: command.sampleInNanoseconds)
        commands[number].callCount = callCount
    }
}
