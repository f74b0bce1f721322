import GridCollections
import GridDeterminism
import GridIdentity
import GridMembership
import GridRuntime

/// The recent membership changes, kept for later requests.
final class EventHistory: Sendable {
    struct Entry: Sendable {
        let time: WallTime
        let change: MemberChange
    }

    /// How many changes are remembered; older ones are forgotten.
    static let capacity = 500

    private let state = Locked<[Entry]>([])

    /// In the order in which they happened.
    var entries: [Entry] { state.withLock { $0 } }

    /// The names of the members that have left gracefully since `start`.
    func departures(since start: WallTime) -> Set<String> {
        Set(
            entries.compactMap { entry in
                guard case .left(let member) = entry.change, entry.time >= start else { return nil }
                return member.id.name
            })
    }

    func append(_ change: MemberChange, at time: WallTime) {
        state.withLock { entries in
            if entries.count == Self.capacity { entries.removeFirst() }
            entries.append(Entry(time: time, change: change))
        }
    }
}
