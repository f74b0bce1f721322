import GridLink
import GridRuntime

/// The connections of a transport, indexed by `LinkID.place`, which no two current links share.
struct ConnectionTable {
    struct Connection {
        let link: LinkID
        let stream: any PeerStream
        /// How many of the bytes that were written have not been reported as sent.
        var unreportedByteCount = 0
        fileprivate var share = BufferBudget.Share()
    }

    private var places: [Connection?] = []
    private(set) var count = 0
    /// The budget to which queued output is charged.
    private let budget: BufferBudget?

    init(within budget: BufferBudget?) { self.budget = budget }

    subscript(link: LinkID) -> Connection? {
        guard link.place < places.count, let connection = places[link.place], connection.link == link else {
            return nil
        }
        return connection
    }

    mutating func insert(_ stream: any PeerStream, as link: LinkID) {
        while places.count <= link.place { places.append(nil) }
        precondition(places[link.place] == nil, "the place of \(link) is taken")
        places[link.place] = Connection(link: link, stream: stream)
        count += 1
    }

    /// Removes a connection and returns its stream; `nil` when it was removed before.
    mutating func remove(_ link: LinkID) -> (any PeerStream)? {
        guard let connection = self[link] else { return nil }
        charge(0, for: link)
        places[link.place] = nil
        count -= 1
        return connection.stream
    }

    mutating func removeAll() -> [any PeerStream] {
        places.compactMap { $0?.link }.compactMap { remove($0) }
    }

    /// Writes to a connection, if it is still there.
    mutating func write(_ bytes: [UInt8], on link: LinkID) {
        guard let connection = self[link] else { return }
        places[link.place]?.unreportedByteCount += bytes.count
        connection.stream.write(bytes)
    }

    /// Records how many bytes are still queued; returns how many have been sent since the last call.
    mutating func noteSent(on link: LinkID, queuedByteCount: Int) -> Int {
        guard let connection = self[link] else { return 0 }
        if queuedByteCount > 0 || connection.share.byteCount > 0 {
            charge(queuedByteCount, for: link)
        }
        // The difference can be negative, because queued bytes that are already encrypted include the TLS overhead.
        let byteCount = connection.unreportedByteCount - queuedByteCount
        guard byteCount > 0 else { return 0 }
        places[link.place]?.unreportedByteCount = queuedByteCount
        return byteCount
    }

    private mutating func charge(_ byteCount: Int, for link: LinkID) {
        let budget = budget
        places[link.place]?.share.set(byteCount, in: budget)
    }
}
