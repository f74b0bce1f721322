/// For each page of a shard, the time before which no field of a hash there expires.
///
/// It is apart from the ``PageRecord``, so that it takes no memory until a field has an expiry. A time may outlast its page.
struct PageFieldExpiries {
    /// In milliseconds since 1970, by the number of the page.
    private var times: [UInt64] = []

    mutating func note(_ expiry: UInt64, onPage number: Int) {
        if number >= times.count { times += repeatElement(.max, count: number + 1 - times.count) }
        times[number] = min(times[number], expiry)
    }

    /// An entry has moved from one page to another.
    mutating func noteMove(from source: Int, to target: Int) {
        if source < times.count { note(times[source], onPage: target) }
    }

    /// Forgets the time of the first page from `number` on that is due; returns that page.
    mutating func takeDuePage(from number: Int, at milliseconds: UInt64) -> Int? {
        guard let due = times.dropFirst(number).firstIndex(where: { $0 <= milliseconds }) else { return nil }
        times[due] = .max
        return due
    }
}
