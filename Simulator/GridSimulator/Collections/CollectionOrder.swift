import GridDeterminism
import GridReplication
import GridSimulatedCluster
import GridVersioning

/// Judges the calls about one collection before the first fault: their replies are those of the changes in the order of their versions.
///
/// A reply is excused if the whole key is missing, and a store has evicted in its slot since the last change. A change without
/// a reply ends the model of its key.
struct CollectionOrder {
    /// How far a read of any owner's copy may lag.
    private static let longestLag = Duration.seconds(1)

    private(set) var verdicts: [Verdict] = []
    private let changes: [CollectionCall]
    /// What the key holds before the first change, and after each.
    private var states = [Contents()]

    init(_ calls: [CollectionCall]) {
        // What ends before the first unknown change begins cannot depend on it.
        let horizon =
            calls.first { !$0.action.isRead && ($0.reply == nil || !$0.span.isBeforeFaults) }?.span.beganAt
            ?? .distantFuture
        changes = calls.compactMap { call in call.version.map { ($0, call) } }
            .filter { $1.span.beganAt < horizon }.sorted { $0.0 < $1.0 }.map(\.1)
        for change in changes {
            guard replay(change, isJudged: change.span.endedAt < horizon) else { break }
        }
        guard verdicts.allSatisfy({ if case .violated = $0.outcome { false } else { true } }) else { return }
        for call in calls where call.version == nil && call.span.isBeforeFaults && call.span.endedAt < horizon
        {
            if call.reply != nil { judgeRead(call) }
        }
    }

    /// Returns whether the reply fits.
    private mutating func replay(_ change: CollectionCall, isJudged: Bool) -> Bool {
        let index = states.count - 1
        if isJudged, let overtaken = changes[index...].first(where: { $0.span.endedAt < change.span.beganAt })
        {
            verdicts.append(Verdict(.order, finding: "\(change.account) precedes \(overtaken.account)"))
        }
        guard let (state, isEvicted) = outcome(of: change, after: index) else {
            if isJudged { verdicts.append(mismatch(change, after: index...index)) }
            return false
        }
        states.append(state)
        verdicts.append(Verdict(.collectionOrder, isEvicted ? .excused : .held))
        return true
    }

    /// A call that has changed nothing must fit a state between what it had to see and what it could see.
    private mutating func judgeRead(_ call: CollectionCall) {
        let mayLag = call.action.isRead && call.concern == .local
        let oldest = changes.lastIndex { change in
            let lag = mayLag && change.span.life !== call.span.life ? Self.longestLag : .zero
            return change.span.endedAt + lag < call.span.beganAt
                || change.span.life === call.span.life && change.span.endedAt == call.span.beganAt
                    && change.span.beganAt < call.span.beganAt
        }
        let newest = changes.lastIndex { $0.span.beganAt <= call.span.endedAt }
        let (first, last) = (oldest.map { $0 + 1 } ?? 0, min(newest.map { $0 + 1 } ?? 0, states.count - 1))
        guard first <= last else { return }
        var isExcused = false
        for index in (first...last).reversed() {
            guard let (_, isEvicted) = outcome(of: call, after: index) else { continue }
            guard isEvicted else { return verdicts.append(Verdict(.collectionOrder, finding: nil)) }
            isExcused = true
        }
        verdicts.append(
            isExcused ? Verdict(.collectionOrder, .excused) : mismatch(call, after: first...last))
    }

    /// The state that a call leaves if it follows so many changes; `nil` when it would have had another reply.
    private func outcome(of call: CollectionCall, after count: Int) -> (Contents, isEvicted: Bool)? {
        var (state, empty) = (states[count], Contents())
        let expiry = state.expiry ?? .maximum
        if expiry > call.span.earliestWall, state.perform(call.action, on: call.kind) == call.reply {
            return (state, false)
        }
        guard count > 0, empty.perform(call.action, on: call.kind) == call.reply else { return nil }
        if expiry <= call.span.latestWall { return (empty, false) }
        guard let evicted = call.evictedStamp, let version = changes[count - 1].version else { return nil }
        return evicted >= version.timestamp ? (empty, true) : nil
    }

    private func mismatch(_ call: CollectionCall, after counts: ClosedRange<Int>) -> Verdict {
        var state = states[counts.lowerBound]
        let held = state.account
        let since = counts.lowerBound == 0 ? "at first" : "after \(changes[counts.lowerBound - 1].account)"
        return Verdict(
            .collectionOrder,
            finding: "\(call.account) was told: \(call.reply?.account ?? ""); \(since) the key held \(held), "
                + "which gives: \(state.perform(call.action, on: call.kind).account)"
                + (counts.count > 1 ? "; \(counts.count - 1) later states do not fit either" : ""))
    }
}
