package import GridDeterminism

/// The order in which the live members are probed: round-robin over a shuffled list of their places.
///
/// Every member is probed once per pass and the list is shuffled between passes, so with n members a failed one
/// is probed after at most 2n − 1 periods. New members go to a random place in the order.
///
/// Source: Das, Gupta, Motivala, "SWIM" (DSN 2002), section 4.3.
package struct ProbeRotation: Sendable {
    private var order: [Int32] = []
    /// The index in ``order`` of the next target.
    private var position = 0

    package init() {}

    /// How many members are in the rotation.
    package var count: Int { order.count }

    /// Whether the member at `place` is in the rotation.
    ///
    /// - Complexity: O(n).
    package func contains(_ place: Int) -> Bool { order.contains(Int32(place)) }

    /// Adds the member at `place` at a random position.
    ///
    /// - Precondition: The member is not in the rotation yet.
    package mutating func insert(_ place: Int, using random: inout SeededRandom) {
        let index = random.next(below: order.count + 1)
        order.insert(Int32(place), at: index)
        if index < position { position += 1 }
    }

    /// Removes the member at `place` from the rotation.
    package mutating func remove(_ place: Int) {
        guard let index = order.firstIndex(of: Int32(place)) else { return }
        order.remove(at: index)
        if index < position { position -= 1 }
    }

    /// The place of the next member to probe; `nil` when there is none.
    package mutating func next(using random: inout SeededRandom) -> Int? {
        guard !order.isEmpty else { return nil }
        if position >= order.count {
            random.shuffle(&order)
            position = 0
        }
        defer { position += 1 }
        return Int(order[position])
    }

    /// The places of up to `count` different members other than `excluded`, uniformly chosen and in random order.
    ///
    /// - Complexity: O(`count`²), whatever the number of members.
    package func sample(
        _ count: Int, excluding excluded: Int? = nil, using random: inout SeededRandom
    ) -> [Int] {
        // One more than asked for, because the excluded one may be among them. Floyd's algorithm.
        let drawn = min(order.count, excluded == nil ? count : count + 1)
        var indices: [Int] = []
        for bound in order.count - drawn..<order.count {
            let index = random.next(below: bound + 1)
            indices.append(indices.contains(index) ? bound : index)
        }
        random.shuffle(&indices)
        return Array(indices.lazy.map { Int(order[$0]) }.filter { $0 != excluded }.prefix(count))
    }
}
