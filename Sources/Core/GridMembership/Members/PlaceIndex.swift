/// Finds places in a table by the hash of what is there: open addressing, without any of Swift's random hashing.
///
/// Different things may have one hash, so the caller decides which of the candidates is meant.
struct PlaceIndex: Sendable {
    private struct Entry: Sendable {
        var hash: UInt64
        /// `nil` where nothing is; probing ends there.
        var place: Int32?
    }

    /// A power of two in size, at most half full.
    private var entries: [Entry] = []
    private(set) var count = 0

    /// The first place under `hash` that is the one meant.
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
        // Moves up what was displaced by the removed entry, so that no marks of removal are needed.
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
