import GridDeterminism
import GridIdentity
import GridRuntime

/// The addresses of a host name, which are tried in turn until one answers.
///
/// Each address gets a new session, because a used session has backed off its retransmissions, and the packet size depends on the path.
struct AddressSearch {
    /// The deadline for the whole search.
    let end: Instant
    /// Finds the addresses of a host name.
    let lookUp: (NodeAddress, @escaping ([NodeAddress]) -> Void) -> Void
    private let makeSession: (SocketAddress, Instant) -> QUICSession
    /// The addresses that have not been tried yet.
    var addresses: [SocketAddress] = []
    /// The bytes written so far, which are replayed into each new session.
    var output: [UInt8] = []

    init(
        until end: Instant, lookUp: @escaping (NodeAddress, @escaping ([NodeAddress]) -> Void) -> Void,
        _ makeSession: @escaping (SocketAddress, Instant) -> QUICSession
    ) {
        self.end = end
        self.lookUp = lookUp
        self.makeSession = makeSession
    }

    /// Takes the next address, which may use its share of the time that is left; `nil` when there is none.
    mutating func next(at now: Instant) -> (address: SocketAddress, session: QUICSession, deadline: Instant)?
    {
        guard let address = addresses.first else { return nil }
        let share = end.elapsed(since: now) / addresses.count
        addresses.removeFirst()
        let session = makeSession(address, now)
        session.write(output.span)
        return (address, session, now + share)
    }
}

extension SocketError {
    /// Whether the error shows that the peer was reached, so that its other addresses need not be tried.
    var isAnswer: Bool {
        if case .untrusted = self { true } else { false }
    }
}
