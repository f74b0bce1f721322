import GridDeterminism
import GridIdentity
import GridReplication

/// The client addresses of members that have not sent a report, and when to ask again for those still unknown.
///
/// An address stays valid for a member's whole epoch, so a member is asked only until its address is known.
struct AddressBook: Sendable {
    private enum Entry: Sendable {
        case address(NodeAddress)
        /// The member did not answer, or serves no clients, perhaps because it is still starting.
        case unknown(retryAt: Instant, interval: Duration)
    }

    /// The initial delay before a member is asked again; it doubles each time the member answers that it serves no clients.
    static let retryInterval = Duration.seconds(1)
    private static let maximumRetryInterval = Duration.seconds(64)

    private var entries: [NodeID: Entry] = [:]

    func address(of member: NodeID) -> NodeAddress? {
        if case .address(let address) = entries[member] { address } else { nil }
    }

    /// The members that have neither answered nor timed out yet, which are the only ones that a client waits for.
    func strangers(among members: [NodeID]) -> [NodeID] { members.filter { entries[$0] == nil } }

    /// Drops the entries of members that are not in `members`, and returns the members that are due to be asked.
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

    /// Records a member's answer, which is `nil` if the request failed or timed out.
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
