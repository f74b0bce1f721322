import GridDeterminism

/// What each key has been and since when, against which reads are judged across restarts.
struct RestartModel {
    /// What a read must find.
    enum Expectation {
        /// What the key has now.
        case exact
        /// That, or nothing.
        case exactOrMiss
        /// Nothing, or what the key has had at some time since this instant.
        case since(Instant)
    }

    private struct Held {
        let value: [UInt8]?
        let expiresAt: Instant
        /// When it was surely replaced.
        var endedAt = Instant.distantFuture
    }

    /// How far the clocks of members and the model may be apart.
    private static let tolerance = Duration.milliseconds(50)

    private var histories: [[Held]]

    init(keyCount: Int) {
        histories = Array(repeating: [Held(value: nil, expiresAt: .distantFuture)], count: keyCount)
    }

    /// A change that was not acknowledged may have been made or not.
    mutating func change(
        _ key: Int, to value: [UInt8]?, expiringAt expiry: Instant, isAcknowledged: Bool, at now: Instant
    ) {
        if isAcknowledged { end(key, at: now) }
        histories[key].append(Held(value: value, expiresAt: expiry))
    }

    /// Every key is gone; if the flush `isDurable`, no restore may bring back what it has had.
    mutating func flush(isAcknowledged: Bool, isDurable: Bool, at now: Instant) {
        for key in histories.indices {
            if isAcknowledged, isDurable { histories[key] = [] }
            change(key, to: nil, expiringAt: .distantFuture, isAcknowledged: isAcknowledged, at: now)
        }
    }

    /// Returns what is wrong with a read, if anything; from then on the key has what was read.
    mutating func judge(_ found: [UInt8]?, of key: Int, _ expectation: Expectation, at now: Instant)
        -> String?
    {
        let start = if case .since(let start) = expectation { start } else { Instant.distantFuture }
        let candidates = histories[key].filter { $0.endedAt >= start }
        let match = candidates.last {
            found != nil && $0.value == found && now < $0.expiresAt + Self.tolerance
        }
        if let found, match == nil {
            return
                "key \(key) has \(String(decoding: found.prefix(24), as: UTF8.self)), which was deleted, replaced or never written, or has expired"
        }
        if found == nil, case .exact = expectation,
            !candidates.contains(where: { $0.value == nil || $0.expiresAt <= now + Self.tolerance })
        {
            return "key \(key) is lost"
        }
        change(key, to: found, expiringAt: match?.expiresAt ?? .distantFuture, isAcknowledged: true, at: now)
        return nil
    }

    private mutating func end(_ key: Int, at now: Instant) {
        for index in histories[key].indices where histories[key][index].endedAt == .distantFuture {
            histories[key][index].endedAt = now
        }
    }
}
