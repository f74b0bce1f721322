import GridDeterminism
import GridVersioning

/// The states that a key has gone through, and the flushes that came in between.
///
/// States are sorted by version. The version of a reply is the witness for its place in the sequence, so no search over
/// the orders of concurrent requests is needed.
struct KeyTimeline {
    /// Why a request may find no entry in a state, from the best reason to none.
    enum Absence: Comparable {
        /// The entry was deleted or flushed, or has expired.
        case removed
        /// It was evicted, and no owner had it.
        case evicted
        /// One store evicted it, and another owner had it.
        case evictedAtSome
        case unexplained
    }

    private(set) var states: [KeyState]
    private var flushes: [(begin: KeyEvent.Point, end: KeyEvent.Point)] = []

    init(_ initial: KeyState) {
        states = [initial]
    }

    var latest: KeyState { states[states.count - 1] }

    // MARK: Growing

    mutating func addFlush(_ event: KeyEvent) { flushes.append((event.begin, event.end)) }

    /// Adds the state after an applied change whose version is above all others.
    mutating func append(_ contents: [KeyState.Content], version: Version, by event: KeyEvent) {
        states.append(
            KeyState(
                version: version, contents: contents, begin: event.begin, end: event.end,
                notBefore: max(latest.notBefore, event.begin), witnesses: [(event.node, event.end)]))
    }

    /// Takes note of a deletion that found nothing, and so may have met the state at `index` evicted.
    mutating func noteVainDeletion(_ event: KeyEvent, at index: Int) {
        let state = states[index]
        guard state.begin < event.end, state.mayBeEvicted(for: event), !state.isHeld(during: event) else {
            return
        }
        states[index].deletedAt = min(state.deletedAt ?? event.begin, event.begin)
    }

    /// The node of `event` has told a client of the state at `index`, or of a later one.
    mutating func addRespondent(_ event: KeyEvent, at index: Int) {
        states[index].witnesses.append((event.node, event.end))
    }

    /// Drops the states before `index`, which no request may see any more.
    mutating func forget(before index: Int) {
        states.removeFirst(index)
        let first = states[0].begin
        flushes.removeAll { $0.end < first }
    }

    // MARK: Looking

    /// The last state that may have existed before `point`.
    func lastIndex(existingBefore point: KeyEvent.Point) -> Int {
        var (low, high) = (0, states.count - 1)
        while low < high {
            let middle = (low + high + 1) / 2
            if states[middle].notBefore < point { low = middle } else { high = middle - 1 }
        }
        return low
    }

    /// The last state that was acknowledged before `event` began, and for which `isBinding` holds; else the first.
    func floor(of event: KeyEvent, where isBinding: (KeyState) -> Bool = { _ in true }) -> Int {
        states[...lastIndex(existingBefore: event.begin)].lastIndex { $0.end < event.begin && isBinding($0) }
            ?? 0
    }

    /// Whether a flush that ended before `event` began has removed `content` for certain.
    func isFlushed(_ content: KeyState.Content, before event: KeyEvent) -> Bool {
        flushes.contains { content.rootedAt < $0.begin && $0.end < event.begin }
    }

    /// What `event` may find alive in a state.
    func liveContents(at index: Int, for event: KeyEvent) -> [KeyState.Content] {
        states[index].contents.filter { content in
            guard let value = content.value else { return false }
            return value.expiry ?? .maximum > event.earliestWall && !isFlushed(content, before: event)
        }
    }

    /// The best reason for which `event` may find no entry in a state.
    func absence(at index: Int, for event: KeyEvent) -> Absence {
        let state = states[index]
        let hasEnded = state.contents.contains { content in
            content.value.map { $0.expiry ?? .maximum <= event.latestWall } ?? true
        }
        if hasEnded || flushes.contains(where: { state.begin < $0.end && $0.begin < event.end }) {
            return .removed
        }
        if let deletedAt = state.deletedAt, deletedAt < event.end { return .evicted }
        guard state.mayBeEvicted(for: event) else { return .unexplained }
        return state.isHeld(during: event) ? .evictedAtSome : .evicted
    }
}
