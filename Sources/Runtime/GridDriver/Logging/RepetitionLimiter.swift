import GridDeterminism

/// Limits how often events of the same kind are logged.
///
/// The first event is logged at once. Those that follow within ``interval`` are only counted, and the next one after that is logged with
/// the count. Unauthenticated peers can cause any number of kinds, so the kinds beyond a limit share one record.
struct RepetitionLimiter {
    /// How long events of a kind are suppressed after one has been logged.
    static let interval = Duration.seconds(30)
    /// The maximum number of kinds that are tracked separately.
    static let maximumKindCount = 256

    private struct Record {
        var writtenAt: Instant
        var suppressedCount = 0
    }

    private var records: [String: Record] = [:]
    /// The shared record of the kinds that did not fit into `records`.
    private var others: Record?

    /// Records an event; returns `nil` to suppress it, or else how many of its kind were suppressed before it.
    mutating func admit(_ kind: String, at now: Instant) -> Int? {
        if records[kind] != nil || makeRoom(at: now) { return Self.admit(&records[kind], at: now) }
        return Self.admit(&others, at: now)
    }

    private static func admit(_ record: inout Record?, at now: Instant) -> Int? {
        if let known = record, now < known.writtenAt + interval {
            record?.suppressedCount += 1
            return nil
        }
        defer { record = Record(writtenAt: now) }
        return record?.suppressedCount ?? 0
    }

    /// If the table is full, drops the kinds whose interval has ended; returns whether another kind fits.
    private mutating func makeRoom(at now: Instant) -> Bool {
        if records.count < Self.maximumKindCount { return true }
        records = records.filter { now < $0.value.writtenAt + Self.interval }
        return records.count < Self.maximumKindCount
    }
}
