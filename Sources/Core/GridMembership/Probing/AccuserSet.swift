/// The places of the observers (accusers) of a suspicion: the members that have tried and failed to reach the suspect.
///
/// It keeps up to four, because more would not shorten the timeout.
///
/// Source: Dadgar, Phillips, Currey, "Lifeguard: Local Health Awareness for More Accurate Failure Detection" (2018),
/// section IV-B: the more members suspect independently, the sooner a suspicion may end.
package struct AccuserSet: Hashable, Sendable {
    /// How many accusers are kept.
    package static let capacity = 4

    /// The observers in the order of insertion; -1 beyond ``count``.
    private var places = SIMD4<Int32>(repeating: -1)
    package private(set) var count = 0
    /// How many of them were refused or reset by the suspected member's machine.
    package private(set) var refusedCount = 0

    package init() {}

    package var isEmpty: Bool { count == 0 }

    /// Adds the member at `place`; returns `false` if it is already included or the set is full.
    @discardableResult
    package mutating func insert(_ place: Int, wasRefused: Bool = false) -> Bool {
        let place = Int32(place)
        guard count < Self.capacity, !(0..<count).contains(where: { places[$0] == place }) else {
            return false
        }
        places[count] = place
        count += 1
        if wasRefused { refusedCount += 1 }
        return true
    }

    /// Adds the observers of another failed probe.
    package mutating func formUnion(_ other: AccuserSet) {
        let isRefused = other.refusedCount == other.count
        for index in 0..<other.count { insert(Int(other.places[index]), wasRefused: isRefused) }
    }
}
