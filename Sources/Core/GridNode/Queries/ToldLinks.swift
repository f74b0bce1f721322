import GridLink
import GridWire

/// Remembers what was last sent on each connection, so that gossip sends a state once and again only when it has changed.
struct ToldLinks<State: Equatable & Sendable>: Sendable {
    /// Indexed by the `place` of a connection.
    private var told: [(link: LinkID, state: State)?] = []

    /// Sends a message about `state`, unless one went over the connection before.
    mutating func tell(
        _ state: State, kind: UInt8, on link: LinkID, through links: inout LinkTable,
        _ payload: (inout WireWriter) -> Void
    ) {
        if told.count <= link.place { told += Array(repeating: nil, count: link.place + 1 - told.count) }
        guard told[link.place].map({ $0 != (link, state) }) ?? true else { return }
        if links.answer(kind: kind, on: link, payload) { told[link.place] = (link, state) }
    }
}
