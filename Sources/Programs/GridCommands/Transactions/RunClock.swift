import GridDeterminism
import GridReplication
import GridVersioning

/// Chooses the instant at which a run of an ``OptimisticTransaction`` takes place: just after its entries were read.
///
/// A rerun on the same entries keeps the instant, so that it takes the same course and finds the answers that were fetched for it.
struct RunClock: Sendable {
    struct Time: Sendable {
        /// What TTLs count from.
        let wall: WallTime
        /// What `TIME` returns.
        let microseconds: UInt64
        fileprivate let newestVersion: Version?
    }

    /// A script that names keys by the time lacks another key at each new instant, so it gets only this many.
    private static let maximumRenewalCount = 2
    /// Further than clocks differ; an entry that has expired so long before the command does not set the clock back.
    private static let maximumSetback = Duration.seconds(1)

    /// The monotonic time that corresponds to the client's `now`.
    private var start: Instant?
    private var time: Time?
    /// Whether a run has returned the current ``time`` from `TIME`.
    private var isTold = false
    private var renewalCount = 0

    mutating func begin(for client: borrowing ClientState) {
        if start == nil { start = client.facilities.lockTimer.now() }
    }

    /// Prepares for a run on newly read entries; returns `false` if one is newer than the instant that has to be kept.
    mutating func admits(_ entries: [CacheAnswer]) -> Bool {
        guard isTold, renewalCount >= Self.maximumRenewalCount, let time else {
            if isTold { renewalCount += 1 }
            restart()
            return true
        }
        guard let newest = Self.newestVersion(of: entries), newest != time.newestVersion else { return true }
        return newest.timestamp.wall.milliseconds < time.microseconds / 1_000
    }

    mutating func restart() { (time, isTold) = (nil, false) }

    mutating func time(ofRunOn entries: [CacheAnswer], for client: borrowing ClientState) -> Time {
        if let time { return time }
        let elapsed = start.map(client.facilities.lockTimer.now().elapsed) ?? .zero
        var wall = client.now + elapsed
        let (microseconds, earliest) = (
            client.facilities.clock.next(since: wall), client.now - Self.maximumSetback
        )
        // Every entry was live when it was read, so none may expire during the run.
        for case .found(let entry) in entries {
            if let expiry = entry.expiry, expiry <= wall, expiry > earliest {
                wall = expiry - .milliseconds(1)
            }
        }
        let chosen = Time(
            wall: wall, microseconds: microseconds, newestVersion: Self.newestVersion(of: entries))
        time = chosen
        return chosen
    }

    mutating func noteTimeTold() { isTold = true }

    private static func newestVersion(of entries: [CacheAnswer]) -> Version? {
        entries.lazy.compactMap { if case .found(let entry) = $0 { entry.version } else { Version?.none } }
            .max()
    }
}
