package import GridVersioning

/// Asks how many owners besides the primary hold the writes of one client.
///
/// The writes are not named. It is enough to know which members made them and since when, because an outbox delivers in order.
package struct ReplicaQuestion: Hashable, Sendable {
    /// Whether writes outlive the member that has made them.
    package enum Survival: Hashable, Sendable {
        /// No replica is known, so they do only if the member leaves gracefully.
        case unconfirmed
        case replicated
        /// Since replicas confirmed them, enough members have crashed that every copy may be lost.
        case doubtful
    }

    /// A member that has made some of the writes.
    package struct Source: Hashable, Sendable {
        package let origin: OriginTag
        /// The writes have later stamps.
        package let since: HybridTimestamp
        package var survival = Survival.unconfirmed
        /// How many replicas are known to hold them under the present placement; it counts if the member is silent.
        package var confirmedCount = 0

        package init(origin: OriginTag, since: HybridTimestamp) {
            (self.origin, self.since) = (origin, since)
        }
    }

    package let sources: [Source]
    /// The answer comes as soon as this many owners hold the writes.
    package let wantedCount: Int
    /// Whether some of the writes may have bypassed the outboxes, as those of concern `quorum` do.
    package let includesDirectWrites: Bool
    /// How long to wait for the count; `nil` for the longest wait that members allow.
    package let timeout: Duration?

    package init(sources: [Source], wantedCount: Int, includesDirectWrites: Bool = false, timeout: Duration?)
    {
        self.sources = sources
        self.wantedCount = wantedCount
        self.includesDirectWrites = includesDirectWrites
        self.timeout = timeout
    }
}

/// The answer to a ``ReplicaQuestion``.
package struct ReplicaCount: Hashable, Sendable {
    /// Each of the writes is held by at least this many owners besides the primary.
    package let count: Int
    /// Whether waiting would not raise the count: nothing is on its way to the other owners.
    package let isFinal: Bool

    /// The count before any answer has arrived.
    package static let unknown = ReplicaCount(count: 0, isFinal: false)

    package init(count: Int, isFinal: Bool) { (self.count, self.isFinal) = (count, isFinal) }

    /// The count that holds for the writes of both answers together.
    package func combined(with other: ReplicaCount) -> ReplicaCount {
        ReplicaCount(count: min(count, other.count), isFinal: isFinal && other.isFinal)
    }
}
