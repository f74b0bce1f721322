/// The defaults of a ``CacheNamespace``, and how its values are loaded.
///
/// Durations are at most a year. Options that are out of range make the namespace's calls throw
/// ``GridCacheError/invalidOptions(_:)``.
public struct NamespaceOptions: Hashable, Sendable {
    /// Whether reading a value renews its expiry (sliding expiry); the namespace's expiry must be ``Expiry/after(_:)``.
    ///
    /// A renewal is a write, so it happens only when an eighth of the time has passed since the last one.
    public var slidesExpiry = false
    /// How long it is remembered that a loader returned `nil` (negative caching); `nil` asks the origin each time.
    public var negativeTimeToLive: Duration?
    /// A value that is read less than this before its expiry is reloaded in the background.
    public var refreshAhead = Duration.zero
    /// For this long after its expiry, a value is returned at once and reloaded in the background.
    public var staleWhileRevalidate = Duration.zero
    /// For this long after its expiry, a value is returned when its load fails or times out.
    public var staleIfError = Duration.zero
    /// How long a caller waits for a value, and after how long a load is cancelled.
    public var timeout = Duration.seconds(30)
    /// How long others wait for a load before one of them takes over; keep it above the slowest healthy load.
    public var leaseDuration = Duration.seconds(10)
    /// How many loads of the namespace may run on this member at a time; `nil` for no limit.
    public var maximumConcurrentLoadCount: Int?
    /// Which values this member keeps decoded, and so returns to several callers.
    public var decodedValues = DecodedValueSharing.unlessClasses

    /// Makes the default options.
    public init() {}

    /// How long a value is kept after its expiry.
    var staleWindow: Duration { max(staleWhileRevalidate, staleIfError, .zero) }

    /// What is wrong with the options of a namespace with this expiry, a sentence each.
    func problems(expiring expiry: Expiry) -> [String] {
        let (year, moment) = (Duration.seconds(365 * 86_400), Duration.milliseconds(1))
        let durations: [(name: String, value: Duration, least: Duration)] = [
            ("negativeTimeToLive", negativeTimeToLive ?? moment, moment),
            ("refreshAhead", refreshAhead, .zero),
            ("staleWhileRevalidate", staleWhileRevalidate, .zero), ("staleIfError", staleIfError, .zero),
            ("timeout", timeout, moment), ("leaseDuration", leaseDuration, moment),
        ]
        var problems = durations.filter { !($0.least...year).contains($0.value) }.map {
            "\($0.name) must be between \($0.least) and a year, not \($0.value)"
        }
        if let count = maximumConcurrentLoadCount, count < 1 {
            problems.append("maximumConcurrentLoadCount must be at least 1, not \(count)")
        }
        let timeToLive: Duration? = if case .after(let time) = expiry { time } else { nil }
        if slidesExpiry, timeToLive.map({ $0 > .zero }) != true {
            problems.append("slidesExpiry needs an expiry of the form .after(duration)")
        }
        if refreshAhead > .zero, let timeToLive, timeToLive <= refreshAhead {
            problems.append(
                "refreshAhead (\(refreshAhead)) must be shorter than the time to live (\(timeToLive))")
        }
        return problems
    }
}
