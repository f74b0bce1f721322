private import GridCollections
import GridDeterminism

/// The window for the small or the large requests to one destination, and the clients that wait for room in it.
///
/// Waiting clients take turns: one with a long pipeline queues again after each turn, and urgent requests overtake it.
package final class RequestLane {
    private struct Turn {
        let take: () -> Void
    }

    /// How many urgent turns, of one request each, come before an ordinary one, which may be a whole pipeline.
    private static let urgentTurnCount = 64

    let isLarge: Bool
    @safe @exclusivity(unchecked) var window: RequestWindow
    /// The cost of all its unanswered requests, including those that the window no longer counts.
    @safe @exclusivity(unchecked) var heldCost = 0
    @safe @exclusivity(unchecked) private(set) var waitingCount = 0

    /// When a request was last answered.
    @safe @exclusivity(unchecked) var answeredAt = Instant.zero
    /// Made when the first call of the library has to wait.
    var backlog: CallBacklog?

    private var ordinary = Queue<Turn>()
    private var urgent = Queue<Turn>()
    /// How many urgent turns have come in a row.
    private var urgentCount = 0

    init(_ window: RequestWindow, isLarge: Bool) { (self.window, self.isLarge) = (window, isLarge) }

    /// Whether an urgent turn comes next.
    var isUrgent: Bool { !urgent.isEmpty && (ordinary.isEmpty || urgentCount < Self.urgentTurnCount) }

    func append(isUrgent: Bool, _ take: @escaping () -> Void) {
        if isUrgent { urgent.append(Turn(take: take)) } else { ordinary.append(Turn(take: take)) }
        waitingCount += 1
    }

    /// Removes the client whose turn is next.
    func nextTurn() -> (() -> Void)? {
        let isUrgent = isUrgent
        urgentCount = isUrgent ? urgentCount + 1 : 0
        guard let turn = isUrgent ? urgent.popFirst() : ordinary.popFirst() else { return nil }
        waitingCount -= 1
        return turn.take
    }
}
