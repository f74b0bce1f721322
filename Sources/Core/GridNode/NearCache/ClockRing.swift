import GridDeterminism

/// A hash table with a CLOCK hand: one segment of a ``BoundedTable``.
///
/// Elements lie in the table itself, found by linear probing, so a lookup mostly reads one cache line.
struct ClockRing<Value: Sendable>: Sendable {
    /// One place of the table; only the value is optional, so that probing copies no reference.
    struct Element: Sendable {
        var hash: UInt64 = 0
        var value: Value?
        /// The bytes that the element counts against the limit; zero in a free place.
        var byteCount: UInt32 = 0
        var isUsed = false
    }

    private(set) var count = 0

    private let seed: UInt64
    private var places: [Element] = []
    private var hand = 0

    /// `seed` is a secret, so that nobody can choose hashes that crowd one place.
    init(seed: UInt64) { self.seed = seed }

    /// How many places there are: a power of two, or zero.
    var capacity: Int { places.count }

    @inline(__always)
    func index(of hash: UInt64) -> Int? {
        guard !places.isEmpty else { return nil }
        var index = home(of: hash)
        // The loop ends, because at least a quarter of the places is free.
        while isTaken(index) {
            if places[index].hash == hash { return index }
            index = next(after: index)
        }
        return nil
    }

    func value(at index: Int) -> Value? { places[index].value }

    /// Calls `body` with a value that ``index(of:)`` has found, and marks it as used unless `body` returns `nil`.
    @inline(__always)
    mutating func use<Result>(at index: Int, _ body: (inout Value) -> Result?) -> Result? {
        guard var value = places[index].value.take() else { return nil }
        let result = body(&value)
        places[index].value = value
        if result != nil { places[index].isUsed = true }
        return result
    }

    /// - Precondition: no element has that hash, and this one counts some bytes.
    mutating func insert(_ element: Element) {
        precondition(element.byteCount > 0, "an element takes no memory")
        if 4 * (count + 1) > 3 * places.count { resize(to: max(8, 2 * places.count)) }
        count += 1
        place(element)
    }

    mutating func remove(at index: Int) -> Element {
        let removed = exchange(&places[index], with: Element())
        count -= 1
        // Backward-shift deletion: later elements move into the gap, unless that would put them before their home.
        var (gap, index) = (index, next(after: index))
        while isTaken(index) {
            if distance(from: home(of: places[index].hash), to: index) >= distance(from: gap, to: index) {
                places.swapAt(gap, index)
                gap = index
            }
            index = next(after: index)
        }
        if places.count > 8, count < places.count / 8 { resize(to: places.count / 2) }
        return removed
    }

    /// Removes the next element that was not used since the hand passed it last.
    mutating func evict() -> Element? {
        for _ in 0..<(count > 0 ? 2 * places.count : 0) {
            // An odd stride visits every place. A stride of one would empty the places behind the hand, and crowd the others.
            hand = (hand + (places.count * 5 / 8 | 1)) & (places.count - 1)
            if isTaken(hand), !exchange(&places[hand].isUsed, with: false) { return remove(at: hand) }
        }
        return nil
    }

    /// Removes the elements that were not used, or all; the others count as unused from now on.
    mutating func removeAll(keepingUsed: Bool) -> [Element] {
        var removed: [Element] = []
        count = 0
        for var element in exchange(&places, with: []) where element.byteCount > 0 {
            if exchange(&element.isUsed, with: false), keepingUsed {
                insert(element)
            } else {
                removed.append(element)
            }
        }
        return removed
    }

    mutating func removeAll(where isRemoved: (Value) -> Bool) -> [Element] {
        places.filter { $0.value.map(isRemoved) == true }.compactMap { element in
            index(of: element.hash).map { remove(at: $0) }
        }
    }

    private mutating func place(_ element: Element) {
        var index = home(of: element.hash)
        while isTaken(index) { index = next(after: index) }
        places[index] = element
    }

    private mutating func resize(to capacity: Int) {
        for element in exchange(&places, with: Array(repeating: Element(), count: capacity))
        where element.byteCount > 0 {
            place(element)
        }
    }

    @inline(__always)
    private func isTaken(_ index: Int) -> Bool { places[index].byteCount > 0 }

    @inline(__always)
    private func home(of hash: UInt64) -> Int {
        Int(truncatingIfNeeded: StableHash.mix(hash ^ seed)) & (places.count &- 1)
    }

    @inline(__always)
    private func next(after index: Int) -> Int { (index &+ 1) & (places.count &- 1) }

    private func distance(from start: Int, to end: Int) -> Int { (end - start) & (places.count - 1) }
}
