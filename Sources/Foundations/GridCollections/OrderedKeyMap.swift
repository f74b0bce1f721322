private import GridDeterminism

/// A map from byte-string keys to values that remembers the order in which its keys were first inserted.
///
/// It is an append-only list with an open-addressing index over it; removed entries leave holes that are closed
/// when they outnumber the rest. The order does not depend on the hash, so equal histories give equal orders in
/// every process.
///
/// Inlinable for `gridbench simulator`.
@usableFromInline
package struct OrderedKeyMap<Value: Sendable>: Sendable {
    @usableFromInline
    struct Entry: Sendable {
        @usableFromInline
        var key: [UInt8]
        @usableFromInline
        var value: Value?
        @usableFromInline
        let hash: Int

        @inlinable
        init(key: consuming [UInt8], value: consuming Value, hash: Int) {
            self.key = key
            self.value = value
            self.hash = hash
        }
    }

    /// Marks a free place of the index at which probing ends.
    @inlinable
    static var unused: Int32 { -1 }
    /// Marks a place of the index whose entry was removed: probing goes on past it, and it may be used again.
    @inlinable
    static var removed: Int32 { -2 }

    @usableFromInline
    var entries: [Entry] = []
    /// Positions in `entries`, or one of the two marks; a power of two in size.
    @usableFromInline
    var index: [Int32] = []
    @usableFromInline
    var first = 0
    @usableFromInline
    var holeCount = 0

    @inlinable
    package init() {}

    /// How many keys the map holds.
    @inlinable
    package var count: Int { entries.count - holeCount }

    @inlinable
    package var isEmpty: Bool { count == 0 }

    /// The value of `key`, or `nil`.
    @inlinable
    package subscript(key: [UInt8]) -> Value? {
        guard let position = position(of: key, Self.hash(key)) else { return nil }
        return entries[position].value
    }

    /// Sets the value of `key` and returns the former one; a key that was there keeps its place in the order.
    @inlinable
    @discardableResult
    package mutating func updateValue(_ value: Value, forKey key: [UInt8]) -> Value? {
        let hash = Self.hash(key)
        if let position = position(of: key, hash) {
            let former = entries[position].value
            entries[position].value = value
            return former
        }
        append(Entry(key: key, value: value, hash: hash))
        return nil
    }

    /// Adds `key` unless it is there; returns whether it was added.
    @inlinable
    package mutating func insert(_ value: Value, forKey key: [UInt8]) -> Bool {
        let hash = Self.hash(key)
        guard position(of: key, hash) == nil else { return false }
        append(Entry(key: key, value: value, hash: hash))
        return true
    }

    /// Removes `key` and returns its value, or `nil` when it was not there.
    @inlinable
    @discardableResult
    package mutating func removeValue(forKey key: [UInt8]) -> Value? {
        guard let position = position(of: key, Self.hash(key)) else { return nil }
        return takeEntry(at: position)?.value
    }

    /// The keys and their values in the order of insertion.
    ///
    /// - Complexity: O(n).
    @inlinable
    package var elements: [(key: [UInt8], value: Value)] {
        entries[first...].compactMap { entry in entry.value.map { (entry.key, $0) } }
    }

    /// The value of the key that was inserted first.
    @inlinable
    package var firstValue: Value? {
        isEmpty ? nil : entries[first...].first { $0.value != nil }?.value
    }

    /// Removes and returns the key that was inserted first.
    @inlinable
    package mutating func popFirst() -> (key: [UInt8], value: Value)? {
        if entries.isEmpty { return nil }
        while first < entries.count {
            defer { first += 1 }
            if let entry = takeEntry(at: first) { return entry }
        }
        removeAll()
        return nil
    }

    @inlinable
    package mutating func removeAll() {
        let wasEmpty = isEmpty
        entries.removeAll(keepingCapacity: entries.capacity <= 1_024)
        // An empty map's index has no `removed` marks either, so a small one can be kept.
        if !wasEmpty || index.count > 2_048 { index = [] }
        first = 0
        holeCount = 0
    }

    /// Removes an entry from the index and leaves a hole in the list until the next rebuild.
    @inlinable
    mutating func takeEntry(at position: Int) -> (key: [UInt8], value: Value)? {
        guard let value = entries[position].value.take() else { return nil }
        let mask = index.count - 1
        var probe = entries[position].hash & mask
        var places = index.mutableSpan
        while places[probe] != Int32(position) { probe = (probe + 1) & mask }
        places[probe] = Self.removed
        // `removed` marks directly before an unused place can become unused, because no lookup needs to probe past them.
        while places[probe] == Self.removed, places[(probe + 1) & mask] == Self.unused {
            places[probe] = Self.unused
            probe = (probe - 1) & mask
        }
        holeCount += 1
        var key: [UInt8] = []
        swap(&key, &entries[position].key)
        return (key, value)
    }

    @inlinable
    func position(of key: [UInt8], _ hash: Int) -> Int? {
        guard !index.isEmpty else { return nil }
        let mask = index.count - 1
        var probe = hash & mask
        while index[probe] != Self.unused {
            let position = Int(index[probe])
            if position >= 0, entries[position].hash == hash, entries[position].key == key { return position }
            probe = (probe + 1) & mask
        }
        return nil
    }

    @inlinable
    mutating func append(_ entry: consuming Entry) {
        makeRoom()
        entries.append(entry)
        insertIntoIndex(entries.count - 1)
    }

    @inlinable
    mutating func makeRoom() {
        if holeCount > 32, holeCount * 2 > entries.count {
            entries.removeAll { $0.value == nil }
            holeCount = 0
            first = 0
            rebuildIndex()
        } else if (entries.count + 1) * 2 > index.count {
            rebuildIndex()
        }
    }

    @inlinable
    mutating func rebuildIndex() {
        var capacity = 16
        while capacity < (entries.count + 1) * 4 { capacity *= 2 }
        index = [Int32](repeating: Self.unused, count: capacity)
        for position in entries.indices where entries[position].value != nil { insertIntoIndex(position) }
    }

    @inlinable
    mutating func insertIntoIndex(_ position: Int) {
        let mask = index.count - 1
        var probe = entries[position].hash & mask
        while index[probe] >= 0 { probe = (probe + 1) & mask }
        index[probe] = Int32(position)
    }

    @usableFromInline
    static func hash(_ key: [UInt8]) -> Int {
        var hash = StableHash()
        hash.combine(key.span)
        return Int(truncatingIfNeeded: hash.value >> 1)
    }
}
