/// The members that tried to reach a suspected one and did not, by their places: up to four, which is as many as make a
/// difference.
///
/// Source: Dadgar, Phillips, Currey, "Lifeguard: Local Health Awareness for More Accurate Failure Detection" (2018),
/// section IV-B: the more members suspect independently, the sooner a suspicion may end.
package struct AccuserSet: Hashable, Sendable {
    /// How many accusers are kept.
    package static let capacity = 4

    /// In the order in which they came; -1 beyond ``count``.
    private var places = SIMD4<Int32>(repeating: -1)
    package private(set) var count = 0
    /// How many of them were refused or reset by the suspected member's machine.
    package private(set) var refusedCount = 0

    package init() {}

    package var isEmpty: Bool { count == 0 }

    /// Adds the member at `place`; returns whether that says anything new.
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

    /// Adds what another attempt has found out.
    package mutating func formUnion(_ other: AccuserSet) {
        let isRefused = other.refusedCount == other.count
        for index in 0..<other.count { insert(Int(other.places[index]), wasRefused: isRefused) }
    }
}
