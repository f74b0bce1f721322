import GridDeterminism
package import GridIdentity
import GridLink

/// Why the address that a node advertises does not lead to it.
package enum AddressProblem: Hashable, Sendable {
    /// Nothing of this cluster answers there, as after a typo.
    case unreachable
    /// Another process of the cluster answers there, as after a configuration file was copied to a further host.
    case taken(by: NodeID)

    package func explanation(of address: NodeAddress) -> String {
        switch self {
        case .unreachable: "the node cannot reach itself at its address \(address)"
        case .taken(let other):
            "another process, '\(other.name)', answers at this node's address \(address)"
        }
    }
}

/// Connects to the node's own address, to find out whether it leads to the node.
///
/// Members also send over the connections that a node has made to them, so a wrong address goes unnoticed by them, but not by the
/// clients that are sent there. A node whose address is taken does not join, because it would replace the member that has it.
/// An unreachable address is only reported: behind a NAT, it may work for everybody else.
struct AddressCheck: Sendable {
    /// How long the first attempt may delay the join, and how often an attempt is looked at.
    private static let patience = Duration.seconds(1)
    private static let retryInterval = Duration.seconds(5)

    private(set) var problem: AddressProblem?
    private(set) var dueAt = Instant.distantFuture

    private var attempt: LinkID?
    private var heldSeeds: [NodeAddress]?
    private var isWaitOver = false

    /// Whether the node has yet to join because of this check.
    var delaysJoin: Bool { heldSeeds != nil }

    /// Keeps the `seeds` until the node may contact them.
    mutating func begin(holding seeds: [NodeAddress], at now: Instant) { (heldSeeds, dueAt) = (seeds, now) }

    /// Returns the seeds, once, when the node may join.
    mutating func releaseSeeds() -> [NodeAddress]? { isWaitOver && !isTaken ? heldSeeds.take() : nil }

    mutating func reachedDeadline(
        through links: inout LinkTable, at now: Instant, into effects: inout [LinkEffect]
    ) {
        guard dueAt <= now else { return }
        let address = links.local.address
        dueAt = now + Self.patience
        guard let link = attempt, links.contains(link) else {
            // A process that has connected to this node may claim the same address.
            links.distrust(address)
            attempt = links.send(
                kind: Node.MessageKind.addressCheck, to: address, expectsAnswer: false, at: now,
                into: &effects
            ) { _ in }
            return
        }
        isWaitOver = true
        guard let other = links.peer(of: link) else { return }
        _ = links.drop(address, into: &effects)
        (problem, attempt, dueAt) = (.taken(by: other), nil, now + Self.retryInterval)
    }

    /// Takes the end of an attempt; returns `false` for any other connection.
    mutating func take(_ lost: LostLink, at now: Instant) -> Bool {
        guard lost.link == attempt else { return false }
        (attempt, dueAt) = (nil, now + Self.retryInterval)
        if lost.reason == .refused(.sameNode) {
            (problem, dueAt) = (nil, .distantFuture)
        } else if lost.wasEstablished {
            // Somebody else has answered and gone; the next attempt decides.
            return true
        } else if !isTaken {
            // An address stays taken while its process restarts.
            problem = .unreachable
        }
        isWaitOver = true
        return true
    }

    private var isTaken: Bool { if case .taken = problem { true } else { false } }
}
