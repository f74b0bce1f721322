import GridDeterminism
import GridReplication
import GridSimulatedCluster
import GridVersioning

/// What one request did to one key, as its client saw it.
struct KeyEvent {
    /// A point in the order of all beginnings and ends of requests; several may share an instant.
    struct Point: Comparable {
        var tick: Int
        var time: Instant

        static func < (left: Point, right: Point) -> Bool { left.tick < right.tick }
    }

    /// Which acknowledged changes a read must see, besides those of its own node.
    enum Freshness {
        /// Those older than the replication delay.
        case lagging
        /// All, because reads go to the primary.
        case primary
        /// All, because it is an ordered read or a step of a transaction, which are decided like changes.
        case decided
    }

    enum Action {
        case change(EntryUpdate, UpdateResult)
        case read(FoundEntry?, Freshness)
        case listing(isListed: Bool)
        case flush
    }

    var action: Action
    /// The process that took the request, as an index into the list of all lives.
    var node: Int
    var begin: Point
    var end: Point
    /// The slowest wall clock at the beginning, and the furthest that any has come by the end.
    var earliestWall = WallTime(milliseconds: 0)
    var latestWall = WallTime(milliseconds: 0)
    /// No store has evicted an entry of the key's slot with a later stamp; `nil` when none has evicted any.
    var evictedThrough: HybridTimestamp?
    /// The newest version that an owner held at the beginning and did not evict until the end.
    var heldVersion: Version?

    /// Whether the request deletes the key, or would have if it had found it.
    var isDeletion: Bool {
        guard case .change(let update, _) = action else { return false }
        return update.value == .delete && (update.condition == .always || update.condition == .ifPresent)
    }
}

extension KeyEvent: CustomStringConvertible {
    var description: String {
        let span = "from \(begin.time.inSeconds.trimmingSpaces) to \(end.time.inSeconds.trimmingSpaces) s"
        switch action {
        case .change(let update, let result):
            let edit = result.edit.map { ", \($0)" } ?? ""
            let previous = result.previous.map { ", replacing \($0.version)" } ?? ""
            let outcome = result.version.map { "applied as \($0)" } ?? "skipped"
            return
                "'\(CacheRequest.update(update, concern: .one).subject)' \(span) (\(outcome)\(edit)\(previous))"
        case .read(let entry, _):
            return "a read \(span) (\(entry.map { "found \($0.version)" } ?? "missing"))"
        case .listing(let isListed): return "a listing \(span) (\(isListed ? "listed" : "not listed"))"
        case .flush: return "a flush \(span)"
        }
    }
}

extension CacheRequest {
    /// The request in a few words, without its concern.
    fileprivate var subject: String { account.split(separator: ",").dropLast().joined(separator: ",") }
}
