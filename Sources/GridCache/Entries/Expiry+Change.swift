internal import GridDeterminism
internal import GridReplication

extension Expiry {
    /// The expiry of an entry that `cache` writes now; the clock is read only if it is needed.
    func change(of key: some CacheBytes, in cache: GridCache, mayBeStale: Bool) -> EntryUpdate.ExpiryChange {
        func ending(_ end: (_ now: WallTime) -> WallTime) -> EntryUpdate.ExpiryChange {
            let now = cache.wall
            return mayBeStale ? .at(end(now)) : .requested(end(now), at: now)
        }
        return switch self {
        case .never: .never
        case .after(let duration): ending { $0 + max(duration, .zero) }
        case .at(let milliseconds): ending { _ in WallTime(milliseconds: UInt64(max(milliseconds, 0))) }
        case .within(let times): ending { $0 + max(Self.time(in: times, of: key, at: $0), .zero) }
        case .standard: cache.options.defaultTimeToLive.map { .at(cache.wall + $0) } ?? .never
        }
    }

    /// A pseudorandom duration in `times`, which varies with the key and the time.
    private static func time(in times: ClosedRange<Duration>, of key: some CacheBytes, at wall: WallTime)
        -> Duration
    {
        var hash = StableHash()
        key.withCacheBytes { hash.combine($0) }
        hash.combine(wall.milliseconds)
        return times.lowerBound + (times.upperBound - times.lowerBound) * Int(hash.value % 1_024) / 1_023
    }
}
