import GridDeterminism

/// The invalidations for one member that keeps near copies of this node's keys, cut into numbered messages.
///
/// Nothing is sent twice. The member sees a loss as a gap in the numbers, and then drops all its copies.
struct InvalidationQueue: Sendable {
    private static let maximumCount = 16 * KeyInvalidation.maximumCount

    /// When the member has stopped serving copies at the latest, by this node's clock.
    private(set) var localLeaseEnd = Instant.zero

    /// The end of the lease that the member has asked for, by its own clock.
    private var leaseEnd = Instant.zero
    private var waiting: [KeyInvalidation] = []
    /// The number of the last message.
    private var number: UInt64 = 0
    private var isMessageDue = false
    /// The number of the message that carries the latest invalidation, or shows the latest gap.
    private(set) var endNumber: UInt64 = 0
    /// The numbers of the latest message whose acknowledgement was requested, and of the latest one that was acknowledged.
    private var (requested, acknowledged): (UInt64, UInt64) = (0, 0)
    private var wantsAcknowledgement = false

    var isEmpty: Bool { waiting.isEmpty && !isMessageDue }

    mutating func append(_ invalidation: KeyInvalidation) {
        if waiting.count == Self.maximumCount {
            waiting = []
            interrupt()
        }
        waiting.append(invalidation)
        endNumber = number + 1
    }

    /// Skips a message number, so that the member notices that invalidations were dropped.
    mutating func interrupt() {
        number += 1
        endNumber = number + 1
        isMessageDue = true
    }

    mutating func renew(until end: Instant, localEnd: Instant) {
        (leaseEnd, localLeaseEnd, isMessageDue) = (end, localEnd, true)
    }

    /// Whether the member serves no copy that the messages up to `position` invalidate.
    func isAcknowledged(upTo position: UInt64, at now: Instant) -> Bool {
        position <= acknowledged || localLeaseEnd <= now
    }

    /// Has the next message acknowledged, unless `position` is covered already; returns whether one has become due.
    ///
    /// The message may be empty. Its number then shows the member whether an earlier one was lost.
    mutating func requestAcknowledgement(upTo position: UInt64) -> Bool {
        guard requested < position, !wantsAcknowledgement else { return false }
        (wantsAcknowledgement, isMessageDue) = (true, true)
        return true
    }

    /// The member has applied the messages up to `position`, or may not have if it is `nil`.
    mutating func acknowledge(upTo position: UInt64?) {
        if let position { acknowledged = max(acknowledged, position) } else { requested = acknowledged }
    }

    /// Removes and returns what waits.
    mutating func takeMessages(stream: UInt32) -> [InvalidationMessage] {
        guard !isEmpty else { return [] }
        defer { (waiting, isMessageDue) = ([], false) }
        return stride(from: 0, to: max(1, waiting.count), by: KeyInvalidation.maximumCount).map { start in
            let end = min(start + KeyInvalidation.maximumCount, waiting.count)
            number += 1
            let needsAcknowledgement = end == waiting.count && exchange(&wantsAcknowledgement, with: false)
            if needsAcknowledgement { requested = number }
            return InvalidationMessage(
                invalidations: Array(waiting[start..<end]),
                position: InvalidationMessage.Position(stream: stream, number: number),
                leaseEnd: end == waiting.count ? leaseEnd : nil, needsAcknowledgement: needsAcknowledgement)
        }
    }
}
