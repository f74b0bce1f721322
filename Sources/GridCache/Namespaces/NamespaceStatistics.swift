private import GridCollections
private import Synchronization

/// What one namespace has done on this member since it started.
public struct NamespaceStatistics: Hashable, Sendable {
    /// The name of the namespace.
    public var name = ""
    /// Reads that found a fresh value, or a remembered absence.
    public var hitCount: UInt64 = 0
    /// Reads that were given a value after its expiry.
    public var staleHitCount: UInt64 = 0
    /// Reads that were given a result which this process had loaded while the cluster could not answer.
    public var fallbackHitCount: UInt64 = 0
    /// All other reads; with a loader, they have loaded or waited for a load.
    public var missCount: UInt64 = 0
    /// Values that could not be decoded.
    public var decodeFailureCount: UInt64 = 0
    /// Calls of a loader that have ended; one call of a bulk loader counts once.
    public var loadCount: UInt64 = 0
    /// Loader calls that threw, timed out or were ended by a shutdown.
    public var loadFailureCount: UInt64 = 0
    /// Loaded values that were not stored, because a write, a delete, an invalidation or another load overtook the load.
    public var overtakenLoadCount: UInt64 = 0
    /// Loaded values that were not stored, because they do not encode, are too large, have invalid tags, or the cluster did
    /// not answer in time.
    public var storeFailureCount: UInt64 = 0
    /// The time that all loads took together.
    public var totalLoadTime = Duration.zero
}

/// What all handles of one namespace share on one member.
final class NamespaceState: Sendable {
    enum Event: Int {
        case hit, staleHit, miss, decodeFailure, load, loadFailure, overtakenLoad, storeFailure,
            loadMillisecond, fallbackHit
    }

    let name: String
    let permits = LoadPermits()

    private let flightsByVersion = Locked<[UInt16: Flights]>([:])
    private let counts = InlineArray<10, Atomic<UInt64>> { _ in Atomic(0) }
    private let hits = StripedCounter()

    init(name: String) { self.name = name }

    /// The tasks of all loads that are running.
    var tasks: [Task<Void, Never>] { flightsByVersion.withLock { Array($0.values) }.flatMap(\.tasks) }

    /// Callers share results and errors only within one schema version.
    func flights(of version: UInt16) -> Flights {
        flightsByVersion.withLock { all in
            let flights = all[version] ?? Flights()
            all[version] = flights
            return flights
        }
    }

    func count(_ event: Event, times: UInt64 = 1) {
        counts[event.rawValue].wrappingAdd(times, ordering: .relaxed)
    }

    /// Counts a hit of the fast path.
    @inline(__always)
    func countHit() { hits.increment() }

    var statistics: NamespaceStatistics {
        func count(of event: Event) -> UInt64 { counts[event.rawValue].load(ordering: .relaxed) }
        return NamespaceStatistics(
            name: name,
            hitCount: count(of: .hit) + hits.total,
            staleHitCount: count(of: .staleHit), fallbackHitCount: count(of: .fallbackHit),
            missCount: count(of: .miss),
            decodeFailureCount: count(of: .decodeFailure), loadCount: count(of: .load),
            loadFailureCount: count(of: .loadFailure), overtakenLoadCount: count(of: .overtakenLoad),
            storeFailureCount: count(of: .storeFailure),
            totalLoadTime: .milliseconds(count(of: .loadMillisecond)))
    }
}
