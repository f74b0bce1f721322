/// A hash index from a name or address to a place in the ``MemberTable``, with open addressing and without Swift's random hashing.
///
/// Hashes can collide, so the caller decides which of the candidates matches.
struct PlaceIndex: Sendable {
    private struct Entry: Sendable {
        var hash: UInt64
        /// `nil` in an empty bucket, where linear probing ends.
        var place: Int32?
    }

    /// A power of two in size, at most half full.
    private var entries: [Entry] = []
    private(set) var count = 0

    /// The first place stored under `hash` that satisfies `isMeant`.
    func place(under hash: UInt64, where isMeant: (Int) -> Bool) -> Int? {
        guard count > 0 else { return nil }
        let mask = entries.count - 1
        var position = Int(truncatingIfNeeded: hash) & mask
        while let place = entries[position].place {
            if entries[position].hash == hash, isMeant(Int(place)) { return Int(place) }
            position = (position + 1) & mask
        }
        return nil
    }

    mutating func insert(_ place: Int, under hash: UInt64) {
        if (count + 1) * 2 > entries.count { grow() }
        put(Entry(hash: hash, place: Int32(place)))
        count += 1
    }

    /// Removes an entry, if it is there.
    mutating func remove(_ place: Int, under hash: UInt64) {
        guard count > 0 else { return }
        let mask = entries.count - 1
        var hole = Int(truncatingIfNeeded: hash) & mask
        while let other = entries[hole].place, other != Int32(place) { hole = (hole + 1) & mask }
        guard entries[hole].place != nil else { return }
        count -= 1
        // Shifts the following entries back into the hole, so that no deletion markers are needed.
        var next = (hole + 1) & mask
        while entries[next].place != nil {
            let home = Int(truncatingIfNeeded: entries[next].hash) & mask
            if (next - home) & mask >= (next - hole) & mask {
                entries[hole] = entries[next]
                hole = next
            }
            next = (next + 1) & mask
        }
        entries[hole].place = nil
    }

    private mutating func put(_ entry: Entry) {
        let mask = entries.count - 1
        var position = Int(truncatingIfNeeded: entry.hash) & mask
        while entries[position].place != nil { position = (position + 1) & mask }
        entries[position] = entry
    }

    private mutating func grow() {
        let old = entries
        entries = Array(repeating: Entry(hash: 0, place: nil), count: max(16, old.count * 2))
        for entry in old where entry.place != nil { put(entry) }
    }
}
