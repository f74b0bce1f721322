import GridReplication
import GridSimulatedCluster
import GridVersioning

/// Puts the changes of a key in sequence, and compares each reply with that of the sequential model.
struct ChangeJudge {
    private let events: [KeyEvent]

    /// `events`: requests that have all ended, and that began after everything in the timeline had ended.
    init(_ events: [KeyEvent]) {
        self.events = events
    }

    /// Extends the timeline; returns whether the model can go on, which it cannot after a violation.
    func judge(_ timeline: inout KeyTimeline, into verdicts: inout [Verdict]) -> Bool {
        let changes = events.compactMap { event -> (EntryUpdate, UpdateResult, KeyEvent)? in
            if case .change(let update, let result) = event.action { (update, result, event) } else { nil }
        }
        let applied = changes.compactMap { change in change.1.version.map { (version: $0, change: change) } }
        let skipped = changes.filter { !$0.1.isApplied }
        let vainDeletions = skipped.map(\.2).filter(\.isDeletion)
        for (version, (update, result, event)) in applied.sorted(by: { $0.version < $1.version }) {
            for deletion in vainDeletions {
                timeline.noteVainDeletion(deletion, at: timeline.states.count - 1)
            }
            guard checkOrder(of: event, version, in: timeline, into: &verdicts) else { return false }
            let last = timeline.states.count - 1
            let contents = explain(update, result, event, by: last...last, of: timeline, into: &verdicts)
            guard !contents.isEmpty else { return false }
            timeline.append(contents, version: version, by: event)
        }
        for deletion in vainDeletions { timeline.noteVainDeletion(deletion, at: timeline.states.count - 1) }
        for (update, result, event) in skipped {
            let range = timeline.floor(of: event)...timeline.lastIndex(existingBefore: event.end)
            guard !explain(update, result, event, by: range, of: timeline, into: &verdicts).isEmpty else {
                return false
            }
            if event.isDeletion { timeline.addRespondent(event, at: range.lowerBound) }
        }
        return true
    }

    private func checkOrder(
        of event: KeyEvent, _ version: Version, in timeline: KeyTimeline, into verdicts: inout [Verdict]
    ) -> Bool {
        let latest = timeline.latest
        var finding: String?
        if let former = latest.version, version <= former {
            finding = "\(event) is ordered before \(latest)"
        } else if event.end < latest.notBefore,
            let later = timeline.states.last(where: { event.end < $0.begin })
        {
            finding = "\(event) is ordered after a change that began later: \(later)"
        }
        verdicts.append(Verdict(.order, finding.map { .violated($0) } ?? .held))
        return finding == nil
    }

    /// What the key may hold after a change that met one of the states in `range`; nothing when none explains the reply.
    private func explain(
        _ update: EntryUpdate, _ result: UpdateResult, _ event: KeyEvent, by range: ClosedRange<Int>,
        of timeline: KeyTimeline, into verdicts: inout [Verdict]
    ) -> [KeyState.Content] {
        let onNothing = ModelStep(update, on: nil, version: nil)
        let fresh = KeyState.Content(value: onNothing.next, rootedAt: event.end)
        if update.isBlind, result.isApplied { return [fresh] }
        var contents: [KeyState.Content] = []
        for index in range {
            for content in timeline.liveContents(at: index, for: event) {
                let step = ModelStep(update, on: content.value, version: timeline.states[index].version)
                guard step.explains(result), !contents.contains(where: { $0.value == step.next }) else {
                    continue
                }
                let root = step.inheritsBytes ? min(content.rootedAt, event.end) : event.end
                contents.append(KeyState.Content(value: step.next, rootedAt: root))
            }
        }
        let absence = range.map { timeline.absence(at: $0, for: event) }.min() ?? .unexplained
        if onNothing.explains(result), absence <= .evicted { contents.insert(fresh, at: 0) }
        guard contents.isEmpty else {
            verdicts.append(Verdict(.conditional))
            if event.evictedThrough != nil { verdicts.append(Verdict(.existence)) }
            return contents
        }
        let state = timeline.states[range.lowerBound]
        let isFlushed = state.contents.contains { content in
            timeline.isFlushed(content, before: event)
                && ModelStep(update, on: content.value, version: state.version).explains(result)
        }
        let isHidden = onNothing.explains(result) && absence == .evictedAtSome
        let rule: Violation.Rule = isFlushed ? .flush : isHidden ? .existence : .conditional
        verdicts.append(Verdict(rule, .violated("\(event) does not follow from \(state)")))
        return []
    }
}
