/// The defaults of a ``CacheNamespace``, and how its values are loaded.
///
/// Durations are at most a year. Options that are out of range make the namespace's calls throw
/// ``GridCacheError/invalidOptions(_:)``.
public struct NamespaceOptions: Hashable, Sendable {
    /// Whether reading a value renews its expiry (sliding expiry); the namespace's expiry must be ``Expiry/after(_:)``.
    ///
    /// A renewal is a write, so it happens only when an eighth of the time has passed since the last one.
    public var slidesExpiry = false
    /// How long a loader's `nil` is cached (negative caching); without it, only the callers that waited for that load get it.
    public var negativeTimeToLive: Duration?
    /// A value that is read less than this before its expiry is reloaded in the background.
    ///
    /// A value whose own lifetime is shorter than this, or at most a tenth longer, is reloaded only in the last tenth of it.
    public var refreshAhead = Duration.zero
    /// For this long after its expiry, a value is returned at once and reloaded in the background.
    public var staleWhileRevalidate = Duration.zero
    /// For this long after its expiry, a value is returned when its load fails or times out, and at once after a failure.
    public var staleIfError = Duration.zero
    /// How long a caller waits for a value or for a request of the namespace, and after how long a load is cancelled.
    ///
    /// A caller with a loader gives the cluster half of it, and then loads without the cluster. A cancelled load counts as
    /// failed. If its loader still returns a value, the cache stores it unless the key has changed.
    public var timeout = Duration.seconds(30)
    /// How long a caller waits before it takes a value within ``staleIfError``, while the load goes on; `nil` for ``timeout``.
    public var softTimeout: Duration?
    /// For how long this process reuses a result that it has loaded while the cluster could not answer; zero for not at all.
    ///
    /// It bounds how long such a result hides a change that another process has made.
    public var fallbackTimeToLive = Duration.seconds(5)
    /// How long others wait for a member that has stopped renewing its lease, before one of them takes over.
    ///
    /// A full member evicts a lease only as a last resort, and a second caller may then load the key.
    public var leaseDuration = Duration.seconds(10)
    /// How long a key is not loaded after three loads have failed in a row; zero for no backoff.
    ///
    /// Every further failure doubles it, up to eight times as long. Meanwhile a caller gets the error of the latest failed load
    /// on its own member or, if none ran there, ``GridCacheError/loadFailed(key:retryAfter:)``. A successful load, a write, a
    /// delete or an invalidation ends the backoff.
    public var failureBackoff = Duration.seconds(1)
    /// How many loads of the namespace may run on this member at a time; `nil` for no limit.
    ///
    /// Further callers queue. A loader does not count while it waits for other keys.
    public var maximumConcurrentLoadCount: Int?
    /// Which values this member keeps decoded, and so returns to several callers.
    public var decodedValues = DecodedValueSharing.unlessClasses
    /// The write concern of the namespace's writes and deletes, and of loaded values; `nil` for the cache's default.
    public var writeConcern: WriteConcern?
    /// The version of the values' type or encoding, from 0 (default) to 65,535; raise it when those change.
    ///
    /// A namespace reads only values of its own version. A `set`, a delete or an invalidation ends those of all versions.
    public var schemaVersion = 0

    /// Makes the default options.
    public init() {}

    /// Makes the default options for a ``schemaVersion``.
    public init(schemaVersion: Int) { self.schemaVersion = schemaVersion }

    /// Makes options that differ from the defaults in what is given; each parameter is the property of its name.
    public init(
        slidesExpiry: Bool = false, negativeTimeToLive: Duration? = nil,
        refreshAhead: Duration = .zero, staleWhileRevalidate: Duration = .zero,
        staleIfError: Duration = .zero,
        timeout: Duration = NamespaceOptions().timeout, softTimeout: Duration? = nil,
        leaseDuration: Duration = NamespaceOptions().leaseDuration,
        failureBackoff: Duration = NamespaceOptions().failureBackoff, maximumConcurrentLoadCount: Int? = nil,
        decodedValues: DecodedValueSharing = NamespaceOptions().decodedValues,
        writeConcern: WriteConcern? = nil
    ) {
        self.slidesExpiry = slidesExpiry
        self.negativeTimeToLive = negativeTimeToLive
        self.refreshAhead = refreshAhead
        self.staleWhileRevalidate = staleWhileRevalidate
        self.staleIfError = staleIfError
        self.timeout = timeout
        self.softTimeout = softTimeout
        self.leaseDuration = leaseDuration
        self.failureBackoff = failureBackoff
        self.maximumConcurrentLoadCount = maximumConcurrentLoadCount
        self.decodedValues = decodedValues
        self.writeConcern = writeConcern
    }

    /// Makes options that differ from the defaults in what is given, also in ``fallbackTimeToLive`` and ``schemaVersion``.
    @_disfavoredOverload
    public init(
        slidesExpiry: Bool = false, negativeTimeToLive: Duration? = nil,
        refreshAhead: Duration = .zero, staleWhileRevalidate: Duration = .zero,
        staleIfError: Duration = .zero,
        timeout: Duration = NamespaceOptions().timeout, softTimeout: Duration? = nil,
        fallbackTimeToLive: Duration = NamespaceOptions().fallbackTimeToLive,
        leaseDuration: Duration = NamespaceOptions().leaseDuration,
        failureBackoff: Duration = NamespaceOptions().failureBackoff, maximumConcurrentLoadCount: Int? = nil,
        decodedValues: DecodedValueSharing = NamespaceOptions().decodedValues,
        writeConcern: WriteConcern? = nil, schemaVersion: Int = 0
    ) {
        self.init(
            slidesExpiry: slidesExpiry, negativeTimeToLive: negativeTimeToLive, refreshAhead: refreshAhead,
            staleWhileRevalidate: staleWhileRevalidate, staleIfError: staleIfError, timeout: timeout,
            softTimeout: softTimeout, leaseDuration: leaseDuration, failureBackoff: failureBackoff,
            maximumConcurrentLoadCount: maximumConcurrentLoadCount, decodedValues: decodedValues,
            writeConcern: writeConcern)
        self.fallbackTimeToLive = fallbackTimeToLive
        self.schemaVersion = schemaVersion
    }

    /// After this many failed loads in a row, the callers that wait for a key fail, and its backoff begins.
    static let loadAttemptCount = 3
    private static let maximumBackoffDoublingCount = 3

    func backoff(afterFailureCount count: Int) -> Duration {
        guard count >= Self.loadAttemptCount else { return .zero }
        return failureBackoff * (1 << min(count - Self.loadAttemptCount, Self.maximumBackoffDoublingCount))
    }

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
            ("softTimeout", softTimeout ?? .zero, .zero), ("failureBackoff", failureBackoff, .zero),
            ("fallbackTimeToLive", fallbackTimeToLive, .zero),
        ]
        var problems = durations.filter { !($0.least...year).contains($0.value) }.map {
            "\($0.name) must be between \($0.least) and a year, not \($0.value)"
        }
        if let count = maximumConcurrentLoadCount, count < 1 {
            problems.append("maximumConcurrentLoadCount must be at least 1, not \(count)")
        }
        if UInt16(exactly: schemaVersion) == nil {
            problems.append("schemaVersion must be between 0 and \(UInt16.max), not \(schemaVersion)")
        }
        if softTimeout != nil, staleIfError <= .zero {
            problems.append("softTimeout needs staleIfError, which says how old a value may be")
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
