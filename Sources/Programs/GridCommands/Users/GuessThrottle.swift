import GridDeterminism
private import GridTLS

/// Slows down hosts that guess passwords, without refusing a right one: a sidecar's clients all have one address.
///
/// Only distinct wrong passwords count, so a connection pool that retries an outdated one causes no delay. Every attempt waits before
/// it is checked, even a correct one; otherwise a guesser could treat a late reply as a refusal and not wait for it.
struct GuessThrottle: Sendable {
    private struct Guesses: Sendable {
        var count = 0
        var latest: WallTime
        /// Digests of the names and passwords that were tried last, the latest at the end.
        var recent: [SecureDigest] = []
    }

    /// After this many wrong guesses attempts get the short delay, and after twice as many the long delay.
    private static let freeGuessCount = 10
    private static let shortDelay = Duration.milliseconds(100)
    private static let longDelay = Duration.seconds(1)
    /// A host's count is reset after this long without a new guess.
    private static let memory = Duration.seconds(60)
    private static let recentGuessCount = 16
    /// Beyond this many hosts all counts are reset, to bound memory.
    private static let maximumHostCount = 10_000

    private var hosts: [String: Guesses] = [:]

    init() {}

    /// How long an attempt from `host` waits; `nil` when it does not.
    func delay(for host: String, at now: WallTime) -> Duration? {
        guard let guesses = hosts[host], guesses.count >= Self.freeGuessCount,
            now < guesses.latest + Self.memory
        else { return nil }
        return guesses.count < 2 * Self.freeGuessCount ? Self.shortDelay : Self.longDelay
    }

    mutating func noteFailure(of name: String, _ password: [UInt8], from host: String, at now: WallTime) {
        let digest = SecureDigest(of: SecureDigest(of: Array(name.utf8)).bytes + password)
        if hosts.count >= Self.maximumHostCount, hosts[host] == nil { hosts.removeAll() }
        var guesses = hosts[host] ?? Guesses(latest: now)
        if let index = guesses.recent.firstIndex(of: digest) {
            guesses.recent.remove(at: index)
        } else {
            guesses.count = now < guesses.latest + Self.memory ? guesses.count + 1 : 1
            guesses.latest = now
        }
        guesses.recent = guesses.recent.suffix(Self.recentGuessCount - 1) + [digest]
        hosts[host] = guesses
    }
}
