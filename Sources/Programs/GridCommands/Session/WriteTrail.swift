import GridIdentity
package import GridNode
import GridPlacement
package import GridReplication
import GridVersioning

/// Which members have made the writes of one connection, and how many replicas of them are confirmed; `WAIT` asks only those members.
///
/// A forwarded write is noted from the version in its answer. A write that this node makes at once is not noted at all, to keep
/// that path short: this node counts as a source whenever the connection has sent commands while the node accepted writes.
package struct WriteTrail: Sendable {
    /// The writes that one member has made.
    package struct Writes: Hashable, Sendable {
        fileprivate var source: ReplicaQuestion.Source
        /// The timestamp of the latest write, which reveals whether the member has made more writes since this value was copied.
        fileprivate var latest: HybridTimestamp
        /// The fingerprint of the placement for which the source's count holds.
        fileprivate var placement: UInt64?
        /// The ``GridNode/Ownership/crashCount`` of that placement.
        fileprivate var crashCount = 0
        /// The highest crash count at which a copy is certain to survive; 0 while no replica is confirmed.
        fileprivate var toleratedCrashCount = 0
        fileprivate var report = Report.none

        /// Returns these writes as a source for a ``ReplicaQuestion``.
        package func source(under ownership: Ownership) -> ReplicaQuestion.Source {
            var source = source
            if toleratedCrashCount > 0 {
                source.survival = ownership.crashCount <= toleratedCrashCount ? .replicated : .doubtful
            }
            return source
        }
    }

    /// What the last `WAIT` reported about some writes.
    fileprivate enum Report: Hashable, Sendable {
        /// No `WAIT` has covered the latest of the writes.
        case none
        case timedOut
        /// The `WAIT` reached the requested count while replication to further owners was still in flight.
        case reached
        /// No replication was in flight any more, so waiting longer would not raise the count.
        case final
    }

    /// Each restart of a member is a new source; beyond so many, old ones are forgotten.
    private static let maximumSourceCount = 1_024

    /// Whether a write may have had a concern that bypasses the outboxes.
    package internal(set) var includesDirectWrites = false

    private var writes: [Writes] = []
    /// The node's clock, its count of accepted writes and the command number at the last `WAIT`, or at the start of the connection.
    private var previous: (stamp: HybridTimestamp, acceptedCount: UInt64, commandNumber: UInt64)

    init(at replica: Replica?) {
        previous = (replica?.clock.latest ?? .zero, replica?.statistics.acceptedWriteCount ?? 0, 0)
    }

    /// Returns the writes whose replicas have never been counted, or only before the crash count reached `crashCount`.
    package func unconfirmed(atCrashCount crashCount: Int) -> [Writes] {
        writes.filter { $0.placement == nil || $0.crashCount < crashCount }
    }

    /// Records that `count` replicas hold these writes under `ownership`, unless the member has made more writes since.
    package mutating func confirm(_ confirmed: Writes, count: Int, under ownership: Ownership) {
        if let index = writes.firstIndex(of: confirmed) { writes[index].confirm(count, under: ownership) }
    }

    @inline(__always)
    mutating func note(_ answer: CacheAnswer) {
        switch answer {
        case .updated(let result):
            if let version = result.version { note(version.timestamp, by: version.origin) }
        case .decided(let steps): note(steps ?? [])
        case .found, .missing, .failed: break
        }
    }

    @inline(never)
    mutating func note(_ answers: [CacheAnswer]) {
        for answer in answers { note(answer) }
    }

    /// Begins a `WAIT`, which is the connection's command with this number; returns the sources of the writes that it is about.
    mutating func beginWait(asCommand number: UInt64, at replica: Replica, under ownership: Ownership)
        -> [ReplicaQuestion.Source]
    {
        let acceptedCount = replica.statistics.acceptedWriteCount
        if acceptedCount != previous.acceptedCount, number != previous.commandNumber + 1 {
            note(HybridTimestamp(packed: previous.stamp.packed + 1), by: OriginTag(of: replica.node))
        }
        previous = (replica.clock.latest, acceptedCount, number)
        if writes.contains(where: { $0.report == .none }) {
            // Drop reported writes that are final or whose member is gone, so that lost ones do not block confirming later writes.
            let members = ownership.table.members.map { OriginTag(of: $0.id) }
            writes.removeAll {
                $0.report == .final || $0.report != .none && !members.contains($0.source.origin)
            }
        }
        for index in writes.indices { writes[index].confirm(0, under: ownership) }
        return writes.map { $0.source(under: ownership) }
    }

    /// Records the result of a `WAIT` that began under `ownership`.
    mutating func endWait(for wantedCount: Int, with result: ReplicaCount, under ownership: Ownership) {
        for index in writes.indices {
            writes[index].confirm(result.count, under: ownership)
            writes[index].report =
                result.isFinal ? .final : result.count >= wantedCount ? .reached : .timedOut
        }
    }

    @inline(__always)
    private mutating func note(_ stamp: HybridTimestamp, by origin: OriginTag) {
        // In the common case the write only extends a run of writes whose replicas have not been counted yet.
        for index in writes.indices where writes[index].source.origin.rawValue == origin.rawValue {
            guard writes[index].placement == nil, writes[index].source.since.packed < stamp.packed else {
                break
            }
            writes[index].latest = stamp
            return
        }
        renewWrites(of: origin, with: stamp)
    }

    @inline(never)
    private mutating func renewWrites(of origin: OriginTag, with stamp: HybridTimestamp) {
        var since = HybridTimestamp(packed: max(stamp.packed, 1) - 1)
        guard let index = writes.firstIndex(where: { $0.source.origin == origin }) else {
            return add(Writes(source: ReplicaQuestion.Source(origin: origin, since: since), latest: stamp))
        }
        switch writes[index].report {
        case .none, .timedOut: since = min(since, writes[index].source.since)
        case .reached, .final: break
        }
        writes[index] = Writes(source: ReplicaQuestion.Source(origin: origin, since: since), latest: stamp)
    }

    private mutating func add(_ new: Writes) {
        if writes.count == Self.maximumSourceCount {
            // The oldest source whose writes may be lost stays, since it alone decides the next count.
            writes.remove(at: writes.firstIndex { $0.toleratedCrashCount > 0 } ?? 1)
        }
        writes.append(new)
    }
}

extension WriteTrail.Writes {
    /// Records a replica count; an earlier count under another placement is discarded, because the owners may have changed.
    fileprivate mutating func confirm(_ count: Int, under ownership: Ownership) {
        let placement = ownership.ordering.fingerprint
        source.confirmedCount = max(count, self.placement == placement ? source.confirmedCount : 0)
        if count > 0 { toleratedCrashCount = max(toleratedCrashCount, ownership.crashCount + count) }
        (self.placement, crashCount) = (placement, ownership.crashCount)
    }
}
