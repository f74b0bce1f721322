import GridCollections

/// A message or answer that tells a client of an event, and so must not overtake the writes before it.
enum Notice: Sendable {
    case message(Publication)
    case answer(CompletedQuery)

    /// About how much memory it takes.
    var byteCount: Int {
        switch self {
        case .message(let publication): publication.message.footprint
        case .answer: 192
        }
    }
}

/// The notices that wait at a ``VisibilityBarrier``, in the order in which they came.
struct HeldNotices: Sendable {
    private(set) var byteCount = 0

    /// The notices, each with the number of the first round that began after it.
    private var queue = Queue<(notice: Notice, round: UInt64)>()
    /// The highest of those numbers, for each urgency.
    private var lastRounds = RoundPace.Urgency.allCases.map { _ in UInt64(0) }

    var isEmpty: Bool { queue.isEmpty }

    mutating func append(_ notice: Notice, until round: UInt64, _ urgency: RoundPace.Urgency) {
        // The number of a round that has not counted is given out again.
        let round = lastRounds.reduce(round, max)
        lastRounds[urgency.rawValue] = round
        byteCount += notice.byteCount
        queue.append((notice, round))
    }

    /// The most urgent of the notices that came after the beginning of the round with the number `visible`, if there are any.
    func urgency(after visible: UInt64) -> RoundPace.Urgency? {
        lastRounds.firstIndex { $0 > visible }.flatMap(RoundPace.Urgency.init)
    }

    func hasDue(after visible: UInt64) -> Bool { queue.elements.first.map { $0.round <= visible } ?? false }

    /// Removes and returns the first notice, if it came before the beginning of the round with the number `visible`.
    mutating func takeDue(after visible: UInt64) -> Notice? {
        guard hasDue(after: visible), let notice = queue.popFirst()?.notice else { return nil }
        byteCount -= notice.byteCount
        return notice
    }
}
