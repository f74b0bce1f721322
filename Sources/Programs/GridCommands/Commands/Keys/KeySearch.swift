import GridCollections
import GridDeterminism
import GridIdentity
import GridReplication

/// Answers `RANDOMKEY` by listing the selected database, from a random part of the slots on and once around.
///
/// It picks from the first page that has a key, so it answers null only after it has looked at all keys.
struct KeySearch: Sendable {
    /// How many keys are looked at for the first page, and for each later one.
    private static let pageCounts = (first: 1_000, later: 10_000)

    /// The index of the part at which the search has begun.
    private let start: Int
    private var hasWrapped = false

    static func begin(_ client: inout ClientState) -> CommandOutcome {
        let search = KeySearch(start: client.random.next(below: SlotPart.maximumCount))
        return search.list(from: cursor(atPart: search.start), limit: pageCounts.first, client.keySpace)
    }

    /// Searches from the beginning, which takes the fewest questions if there are no keys.
    static func confirmEmptiness(of space: KeySpace) -> CommandOutcome {
        KeySearch(start: 0).list(from: nil, limit: pageCounts.first, space)
    }

    private init(start: Int) { self.start = start }

    private static func cursor(atPart index: Int) -> KeyCursor? {
        KeyCursor(rawValue: UInt64(SlotPart.maximumCount + index))
    }

    private func list(from cursor: KeyCursor?, limit: Int, _ space: KeySpace) -> CommandOutcome {
        let pattern = KeyPattern(in: space)
        return .clusterQuery(.list(from: cursor, limit: limit, matching: pattern.namePattern)) {
            page, client in
            let keys = page.keys.compactMap { pattern.key(named: $0) }
            guard keys.isEmpty else {
                client.reply.writeBulk(keys[client.random.next(below: keys.count)])
                return .replied
            }
            if let next = page.next, !hasWrapped || next.part.index < start {
                return list(from: next, limit: Self.pageCounts.later, space)
            }
            guard !hasWrapped, start > 0 else {
                client.reply.writeNull()
                return .replied
            }
            var rest = self
            rest.hasWrapped = true
            return rest.list(from: Self.cursor(atPart: 0), limit: Self.pageCounts.later, space)
        }
    }
}
