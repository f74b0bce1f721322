import GridDeterminism
import GridReplication
import GridSimulatedCluster
import GridVersioning

/// Compares what a read or a listing says of a key with the states that it may have met.
///
/// The rule `presence` excuses a miss if one store had evicted an entry that another owner held. The rule `olderValue` excuses
/// nothing.
struct ReadJudge {
    /// The oldest state that a rule lets the request see.
    private struct Floor {
        let rule: Violation.Rule
        let index: Int
    }

    private let event: KeyEvent
    private let timeline: KeyTimeline
    private let lag: Duration
    /// The newest state that the request may have met.
    private let ceiling: Int

    /// `lag`: how long a change may take to reach every node.
    init(_ event: KeyEvent, in timeline: KeyTimeline, lag: Duration) {
        self.event = event
        self.timeline = timeline
        self.lag = lag
        ceiling = timeline.lastIndex(existingBefore: event.end)
    }

    func judge(into verdicts: inout [Verdict]) {
        switch event.action {
        case .read(let entry?, let freshness): judgeFound(entry, floors(freshness), into: &verdicts)
        case .read(nil, let freshness):
            judgeMissing(floors(freshness), isExhaustive: freshness == .decided, into: &verdicts)
        case .listing(isListed: true): judgeListed(into: &verdicts)
        case .listing(isListed: false):
            let floors = floors(.lagging) + [Floor(rule: .existence, index: timeline.floor(of: event))]
            judgeMissing(floors, isExhaustive: true, into: &verdicts)
        case .change, .flush: break
        }
    }

    /// The rules that bind the request, from the weakest on.
    private func floors(_ freshness: KeyEvent.Freshness) -> [Floor] {
        let spread = timeline.floor(of: event) { $0.end.time + lag <= event.begin.time }
        var floors = [Floor(rule: .olderValue, index: spread)]
        let own = timeline.states[spread...max(spread, ceiling)].lastIndex { state in
            state.witnesses.contains { $0.node == event.node && $0.since < event.begin }
        }
        if let own { floors.append(Floor(rule: .ownWrites, index: own)) }
        switch freshness {
        case .lagging: break
        case .primary: floors.append(Floor(rule: .primaryRead, index: timeline.floor(of: event)))
        case .decided: floors.append(Floor(rule: .conditional, index: timeline.floor(of: event)))
        }
        return floors
    }

    private func judgeFound(_ entry: FoundEntry, _ floors: [Floor], into verdicts: inout [Verdict]) {
        for floor in floors {
            let state = timeline.states[floor.index]
            guard state.version.map({ entry.version >= $0 }) ?? true else {
                return verdicts.append(Verdict(floor.rule, .violated("\(event) is older than \(state)")))
            }
            verdicts.append(Verdict(floor.rule))
        }
        let value = ModelValue(bytes: entry.value, expiry: entry.expiry)
        guard let state = timeline.states[...ceiling].last(where: { $0.version == entry.version }) else {
            let finding = "\(event) matches no acknowledged change; the latest is \(timeline.states[ceiling])"
            return verdicts.append(Verdict(.content, .violated(finding)))
        }
        let contents = state.contents.filter { $0.value == value }
        guard !contents.isEmpty else {
            return verdicts.append(Verdict(.content, .violated("\(event) differs in content from \(state)")))
        }
        verdicts += [Verdict(.content), Verdict(.presence)]
        if contents.allSatisfy({ timeline.isFlushed($0, before: event) }) {
            verdicts.append(Verdict(.flush, .violated("\(event) follows a flush of \(state)")))
        }
    }

    /// `isExhaustive`: whether the request must find what any owner holds.
    private func judgeMissing(_ floors: [Floor], isExhaustive: Bool, into verdicts: inout [Verdict]) {
        var worst = KeyTimeline.Absence.removed
        for floor in floors {
            let range = floor.index...max(floor.index, ceiling)
            let absence = range.map { timeline.absence(at: $0, for: event) }.min() ?? .unexplained
            let finding = Verdict.Outcome.violated("\(event) misses \(timeline.states[floor.index])")
            if absence == .unexplained {
                return verdicts.append(Verdict(floor.rule == .olderValue ? .presence : floor.rule, finding))
            }
            if absence == .evictedAtSome, isExhaustive {
                return verdicts.append(Verdict(.existence, finding))
            }
            if floor.rule != .olderValue { verdicts.append(Verdict(floor.rule)) }
            worst = max(worst, absence)
        }
        if case .read = event.action {
            verdicts.append(Verdict(.presence, worst == .evictedAtSome ? .excused : .held))
        }
        let contents = timeline.states[timeline.floor(of: event)].contents
        if contents.contains(where: { $0.value != nil && timeline.isFlushed($0, before: event) }) {
            verdicts.append(Verdict(.flush))
        }
    }

    private func judgeListed(into verdicts: inout [Verdict]) {
        for floor in floors(.lagging) {
            let range = floor.index...max(floor.index, ceiling)
            guard !range.contains(where: { !timeline.liveContents(at: $0, for: event).isEmpty }) else {
                continue
            }
            let state = timeline.states[floor.index]
            let isFlushed = timeline.states[range].flatMap(\.contents).contains { content in
                content.value != nil && timeline.isFlushed(content, before: event)
            }
            return verdicts.append(
                Verdict(isFlushed ? .flush : floor.rule, .violated("\(event) does not follow from \(state)")))
        }
        verdicts.append(Verdict(.existence))
    }
}
