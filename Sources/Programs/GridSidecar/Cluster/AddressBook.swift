import GridDeterminism
import GridIdentity
import GridReplication

/// Where the members that have not reported it serve clients, and whom to ask again.
///
/// An address holds for a whole life of a member, so each is asked for only until it is known.
struct AddressBook: Sendable {
    private enum Entry: Sendable {
        case address(NodeAddress)
        /// It is silent, or serves no clients, perhaps because it is still starting.
        case unknown(retryAt: Instant, interval: Duration)
    }

    /// After how long a member is asked again; doubled each time that it says that it serves no clients.
    static let retryInterval = Duration.seconds(1)
    private static let maximumRetryInterval = Duration.seconds(64)

    private var entries: [NodeID: Entry] = [:]

    func address(of member: NodeID) -> NodeAddress? {
        if case .address(let address) = entries[member] { address } else { nil }
    }

    /// Those who have neither answered nor been found silent: the only ones that a client waits for.
    func strangers(among members: [NodeID]) -> [NodeID] { members.filter { entries[$0] == nil } }

    /// Forgets who is no longer among `members`, and returns whom to ask now.
    mutating func takeDue(among members: [NodeID], at now: Instant) -> [NodeID] {
        let present = Set(members)
        entries = entries.filter { present.contains($0.key) }
        return members.filter { member in
            switch entries[member] {
            case nil: true
            case .address: false
            case .unknown(let retryAt, _): retryAt <= now
            }
        }
    }

    /// `answer` is `nil` when the member was silent.
    mutating func note(_ answer: MemberAnswer?, of member: NodeID, at now: Instant) {
        if case .serves(let address?) = answer {
            entries[member] = .address(address)
            return
        }
        var interval = Self.retryInterval
        switch entries[member] {
        case .address: return
        case .unknown(_, let former) where answer != nil:
            interval = min(former * 2, Self.maximumRetryInterval)
        case .unknown, nil: break
        }
        entries[member] = .unknown(retryAt: now + interval, interval: interval)
    }
}
