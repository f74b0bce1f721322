package import GridDeterminism

/// An expiry in the past deletes its key, and a short TTL can run out on the way to the primary. Subscribers expect `del` for the
/// first and `expired` for the second, so the two are told apart by how long ago the time was.
extension EntryUpdate.ExpiryChange {
    /// Longer than a write and the offset between clocks take by default.
    private static var transitTime: Duration { .seconds(2) }

    /// When an entry that gets a new expiry expires.
    package var time: WallTime? {
        switch self {
        case .at(let time), .keepOrBegin(let time): time
        case .never, .keep: nil
        }
    }

    /// The expiry at `time`; one that has passed already is moved so far back that it counts as a deletion.
    package static func requested(_ time: WallTime, at now: WallTime) -> Self {
        .at(time > now ? time : min(time, now - transitTime * 2))
    }

    /// Whether the time had passed when the client asked; the primary decided at `wall`.
    package func isDeletion(at wall: WallTime) -> Bool {
        if case .at(let time) = self { time <= wall - Self.transitTime } else { false }
    }
}
