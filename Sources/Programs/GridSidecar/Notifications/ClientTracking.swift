import GridCommands
import GridDeterminism
import GridDriver
import GridReplication
import GridRuntime
import GridVersioning

/// Turns the changes of keys into the invalidations of one connection.
///
/// Invalidations are built between commands: only then is it known which changes were the client's own, and which keys changed together.
/// Confined to the thread of the connection's loop.
final class ClientTracking {
    private let keys: TrackedKeys
    private let tracker: Tracker
    /// With `NOLOOP`: the versions that the latest command has written, and those of the one before.
    private var ownVersions: (latest: Set<Version>, former: Set<Version>) = ([], [])

    /// `onInvalidation` runs on `loop` when ``takeInvalidations(under:)`` may have some.
    ///
    /// In `BCAST` mode, a writer on another loop triggers it only at the end of that loop's iteration, when its command has changed all keys.
    init(
        _ tracking: Tracking, on loop: EventLoop, of administration: Administration,
        onInvalidation: @escaping @Sendable () -> Void
    ) {
        let writerLoops = tracking.prefixes.isEmpty ? [] : administration.node.planes.map(\.loop)
        keys = administration.trackedKeys
        tracker = Tracker {
            if let writer = writerLoops.first(where: \.isCurrent), writer !== loop {
                writer.runAtIterationEnd { loop.submit(onInvalidation) }
            } else {
                loop.submit(onInvalidation)
            }
        }
    }

    func adopt(_ tracking: Tracking) { keys.admit(tracker, prefixes: tracking.prefixes) }

    /// The size of the pending invalidations.
    var byteCount: Int { tracker.byteCount }

    func end() { keys.remove(tracker) }

    /// Tracks the keys of a command; returns those that cannot be tracked.
    ///
    /// Take the pending invalidations first, because `NOLOOP` does not hide them afterwards.
    func track(_ tracked: [TrackedKey], at now: WallTime) -> [[UInt8]] {
        // A late notice of an earlier write ends the tracking that begins here, so `NOLOOP` must no longer hide it.
        ownVersions = ([], [])
        return tracked.filter { !keys.insert($0.name, of: tracker, until: $0.expiry, at: now) }.map(\.key)
    }

    /// Notes the answer to a request of this client.
    func note(_ request: CacheRequest, _ answer: CacheAnswer, under tracking: Tracking) {
        guard tracking.excludesOwnChanges else { return }
        for case (let update, let version?) in request.writes(answeredBy: answer) {
            let expiry: WallTime? = if case .at(let time) = update.expiry { time } else { nil }
            // A value that expired in transit is never stored, so this change is the only notice of its expiry and must not be suppressed.
            guard expiry.map({ $0 > version.timestamp.wall }) ?? true else { continue }
            ownVersions.latest.insert(version)
            keys.follow(update.key, until: expiry, at: version.timestamp.wall)
        }
    }

    /// Takes the pending invalidations; call it after a command has ended and before the next one reads or writes.
    func takeInvalidations(under tracking: Tracking) -> [Invalidation] {
        let backlog = tracker.takeBacklog()
        let changed = backlog.notices.filter { !isOwn($0.version) }.map(\.key)
        if !ownVersions.latest.isEmpty { ownVersions = ([], ownVersions.latest) }
        return (backlog.isOfEverything ? [Invalidation(of: nil)] : [])
            + Self.group(changed, by: tracking.prefixes).map { Invalidation(of: $0) }
    }

    /// As in Redis, a broadcast has one message for each prefix, and otherwise each key has its own.
    static func group(_ keys: [[UInt8]], by prefixes: [[UInt8]]) -> [[[UInt8]]] {
        guard !prefixes.isEmpty, !keys.isEmpty else { return keys.map { [$0] } }
        var seen: Set<[UInt8]> = []
        let distinct = keys.filter { seen.insert($0).inserted }
        return prefixes.map { prefix in distinct.filter { $0.starts(with: prefix) } }.filter { !$0.isEmpty }
    }

    private func isOwn(_ version: Version?) -> Bool {
        version.map { ownVersions.latest.contains($0) || ownVersions.former.contains($0) } ?? false
    }
}
