/// For each page of a shard, the time before which no field of a hash there expires.
///
/// It is apart from the ``PageRecord``, so that it takes no memory until a field has an expiry. A time may outlast its page.
struct PageFieldExpiries {
    /// In milliseconds since 1970, by the number of the page.
    private var times: [UInt64] = []

    /// Whether the shard has held a field with an expiry.
    var isInUse: Bool { !times.isEmpty }

    mutating func note(_ expiry: UInt64, onPage number: Int) {
        if number >= times.count { times += repeatElement(.max, count: number + 1 - times.count) }
        times[number] = min(times[number], expiry)
    }

    /// Passes the source page's time on to the target page, after an entry has moved between them.
    mutating func noteMove(from source: Int, to target: Int) {
        if source < times.count { note(times[source], onPage: target) }
    }

    /// The first page from `number` on that is due.
    func duePage(from number: Int, at milliseconds: UInt64) -> Int? {
        times.dropFirst(number).firstIndex { $0 <= milliseconds }
    }

    /// Replaces the time of a page that was due.
    mutating func reset(page number: Int, to expiry: UInt64) { times[number] = expiry }
}
