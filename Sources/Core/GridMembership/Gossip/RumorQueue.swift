/// The members with an update (rumor) to gossip, ordered by fewest transmissions, then with suspicions last, then newest first.
///
/// The queue holds only places in the ``MemberTable``. A message carries the member's state at the time of sending, so a newer
/// update replaces an older one automatically. A full queue drops the rumor that was sent most often.
///
/// Source: Das, Gupta, Motivala, "SWIM" (DSN 2002), section 4.1, for preferring the updates that were sent least.
package struct RumorQueue: Sendable {
    private struct Rumor: Sendable {
        let place: Int32
        /// Whether the update is a suspicion.
        let isSuspicion: Bool
        var transmissionCount: Int32 = 0
        /// How much of `transmissionCount` comes from receiving the rumor from peers rather than sending it.
        var hearingCount: Int32 = 0
        /// Grows with every rumor, so that the order is total.
        let number: UInt64

        func goesBefore(_ other: Rumor) -> Bool {
            if transmissionCount != other.transmissionCount {
                return transmissionCount < other.transmissionCount
            }
            return isSuspicion == other.isSuspicion ? number > other.number : other.isSuspicion
        }
    }

    /// The rumors in the order in which they are sent.
    private var rumors: [Rumor] = []
    /// A scratch buffer for reordering the queue.
    private var spare: [Rumor] = []
    private var nextNumber: UInt64 = 0

    private let capacity: Int
    /// The minimum number of times that this node sends a rumor, however often it receives it: enough to reach every member nearly
    /// always, even when a third of the messages are lost and few nodes spread it.
    private static let leastTellingCount = 12

    /// Makes an empty queue for updates about up to `capacity` members.
    package init(capacity: Int) {
        precondition(capacity >= 1, "a queue holds at least one rumor: \(capacity)")
        self.capacity = capacity
    }

    package var isEmpty: Bool { rumors.isEmpty }

    package var count: Int { rumors.count }

    /// The place of the member whose rumor is at `index` in the sending order.
    package subscript(index: Int) -> Int { Int(rumors[index].place) }

    package func contains(_ place: Int) -> Bool {
        rumors.contains { $0.place == Int32(place) }
    }

    /// Queues an update about the member at `place`, replacing any older one.
    package mutating func insert(_ place: Int, isSuspicion: Bool = false) {
        remove(place)
        if rumors.count == capacity { rumors.removeLast() }
        let rumor = Rumor(place: Int32(place), isSuspicion: isSuspicion, number: nextNumber)
        rumors.insert(rumor, at: rumors.firstIndex { rumor.goesBefore($0) } ?? rumors.count)
        nextNumber += 1
    }

    /// Drops the update about the member at `place`.
    package mutating func remove(_ place: Int) {
        if let index = rumors.firstIndex(where: { $0.place == Int32(place) }) { rumors.remove(at: index) }
    }

    /// Counts a queued rumor that a peer has gossiped as one transmission, and drops the rumor if it reaches `limit`.
    ///
    /// - Complexity: O(n).
    package mutating func recordHearing(of place: Int, limit: Int) {
        guard let index = rumors.firstIndex(where: { $0.place == Int32(place) }) else { return }
        guard Int(rumors[index].hearingCount) + Self.leastTellingCount < limit else { return }
        var rumor = rumors.remove(at: index)
        rumor.hearingCount += 1
        rumor.transmissionCount += 1
        guard rumor.transmissionCount < limit else { return }
        let next = rumors[index...].firstIndex { rumor.goesBefore($0) } ?? rumors.count
        rumors.insert(rumor, at: next)
    }

    /// Drops the updates about all members whose places satisfy `unwanted`.
    mutating func removeAll(where unwanted: (Int) -> Bool) {
        rumors.removeAll { unwanted(Int($0.place)) }
    }

    /// Records that the first `count` rumors were sent once more, and drops those that have been sent `limit` times.
    ///
    /// - Complexity: O(n).
    package mutating func recordTransmission(ofFirst count: Int, limit: Int) {
        guard count > 0 else { return }
        // The sent rumors stay sorted after the increment, and so do the unsent ones, so merging them restores the order.
        spare.removeAll(keepingCapacity: true)
        var next = count
        for index in 0..<count {
            var told = rumors[index]
            told.transmissionCount += 1
            guard told.transmissionCount < limit else { continue }
            while next < rumors.count, rumors[next].goesBefore(told) {
                spare.append(rumors[next])
                next += 1
            }
            spare.append(told)
        }
        spare.append(contentsOf: rumors[next...])
        swap(&rumors, &spare)
    }
}
