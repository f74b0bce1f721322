import GridDeterminism

/// The news for one member that keeps copies of this node's keys, cut into numbered messages.
///
/// Nothing is sent twice. The member sees a loss as a gap in the numbers, and then drops all its copies.
struct NewsQueue: Sendable {
    private static let maximumCount = 16 * ChangeNews.maximumCount

    /// When the member has stopped serving copies at the latest, by this node's clock.
    private(set) var localLeaseEnd = Instant.zero

    /// What the member has asked for, by its own clock.
    private var leaseEnd = Instant.zero
    private var waiting: [ChangeNews] = []
    /// That of the last message.
    private var number: UInt64 = 0
    private var isMessageDue = false

    var isEmpty: Bool { waiting.isEmpty && !isMessageDue }

    mutating func append(_ news: ChangeNews) {
        if waiting.count == Self.maximumCount {
            waiting = []
            interrupt()
        }
        waiting.append(news)
    }

    /// Makes a gap, because some changes will not be told.
    mutating func interrupt() {
        number += 1
        isMessageDue = true
    }

    mutating func renew(until end: Instant, localEnd: Instant) {
        (leaseEnd, localLeaseEnd, isMessageDue) = (end, localEnd, true)
    }

    /// Removes and returns what waits.
    mutating func takeMessages(stream: UInt32) -> [NewsMessage] {
        guard !isEmpty else { return [] }
        defer { (waiting, isMessageDue) = ([], false) }
        return stride(from: 0, to: max(1, waiting.count), by: ChangeNews.maximumCount).map { start in
            let end = min(start + ChangeNews.maximumCount, waiting.count)
            number += 1
            return NewsMessage(
                news: Array(waiting[start..<end]),
                position: NewsMessage.Position(stream: stream, number: number),
                leaseEnd: end == waiting.count ? leaseEnd : nil)
        }
    }
}
