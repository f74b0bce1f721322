/// Which members there is news about, the least told first; among those what is certain before what is suspected, and then the newest.
///
/// The queue holds places only: what is told about a member is whatever is believed when a message is made, so newer
/// news replaces older by itself. A queue that is full drops what was told most often.
///
/// Source: Das, Gupta, Motivala, "SWIM" (DSN 2002), section 4.1, for the preference of news that was told less.
package struct RumorQueue: Sendable {
    private struct Rumor: Sendable {
        let place: Int32
        /// Whether somebody is only suspected.
        let isSuspicion: Bool
        var transmissionCount: Int32 = 0
        /// How many of these were tellings by others.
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

    /// In the order in which they are told.
    private var rumors: [Rumor] = []
    /// Used again for putting the queue into order.
    private var spare: [Rumor] = []
    private var nextNumber: UInt64 = 0

    private let capacity: Int
    /// How often a rumor is told at least, however often others tell it: enough for each member to hear of it nearly always, even
    /// when a third of the messages is lost and there are few to tell it.
    private static let leastTellingCount = 12

    /// Makes an empty queue for news about up to `capacity` members.
    package init(capacity: Int) {
        precondition(capacity >= 1, "a queue holds at least one rumor: \(capacity)")
        self.capacity = capacity
    }

    package var isEmpty: Bool { rumors.isEmpty }

    package var count: Int { rumors.count }

    /// The place of the member that is told about as the `index`-th.
    package subscript(index: Int) -> Int { Int(rumors[index].place) }

    package func contains(_ place: Int) -> Bool {
        rumors.contains { $0.place == Int32(place) }
    }

    /// Notes that there is news about a member, which takes the place of older news about it.
    package mutating func insert(_ place: Int, isSuspicion: Bool = false) {
        remove(place)
        if rumors.count == capacity { rumors.removeLast() }
        let rumor = Rumor(place: Int32(place), isSuspicion: isSuspicion, number: nextNumber)
        rumors.insert(rumor, at: rumors.firstIndex { rumor.goesBefore($0) } ?? rumors.count)
        nextNumber += 1
    }

    /// Forgets the news about a member.
    package mutating func remove(_ place: Int) {
        if let index = rumors.firstIndex(where: { $0.place == Int32(place) }) { rumors.remove(at: index) }
    }

    /// Notes that somebody else told this rumor, if it is one, and drops it when that makes `limit`.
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

    /// Forgets the news about all members whose places are `unwanted`.
    mutating func removeAll(where unwanted: (Int) -> Bool) {
        rumors.removeAll { unwanted(Int($0.place)) }
    }

    /// Notes that the first `count` rumors were told once more, and drops those told `limit` times.
    ///
    /// - Complexity: O(n).
    package mutating func recordTransmission(ofFirst count: Int, limit: Int) {
        guard count > 0 else { return }
        // Both parts are in order, the told ones also after each was told once more; so they are merged.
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
