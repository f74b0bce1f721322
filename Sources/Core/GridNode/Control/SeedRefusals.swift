package import GridIdentity
package import GridLink

/// Why a seed does not let this node in.
package struct SeedRefusal: Hashable, Sendable {
    package enum Reason: Hashable, Sendable {
        case handshake(LinkRefusal)
        /// The secrets or certificates do not match.
        case authentication
        case otherTransport
    }

    package let seed: NodeAddress
    package let reason: Reason
}

/// The seeds that run and turn this node down: it must not found a cluster of its own beside them.
///
/// A rollout would take such a node for ready, and replace one member after the other by an empty one.
struct SeedRefusals: Sendable {
    private static let maximumCount = 16
    /// How many connections in a row must fail for other reasons before a seed counts as gone; each refusal also causes one
    /// failure.
    private static let failureLimit = 3

    private var known: [(refusal: SeedRefusal, failureCount: Int)] = []

    var first: SeedRefusal? { known.first?.refusal }

    mutating func note(_ reason: SeedRefusal.Reason, by seed: NodeAddress) {
        known.removeAll { $0.refusal.seed == seed }
        if known.count == Self.maximumCount { known.removeFirst() }
        known.append((SeedRefusal(seed: seed, reason: reason), 0))
    }

    mutating func note(_ lost: LostLink) {
        guard lost.isDialled else { return }
        // A seed may be another name for this node.
        if case .refused(let refusal) = lost.reason, refusal != .sameNode {
            return note(.handshake(refusal), by: lost.address)
        }
        for index in known.indices where known[index].refusal.seed == lost.address {
            known[index].failureCount += 1
        }
        known.removeAll { $0.failureCount >= Self.failureLimit }
    }
}

extension SeedRefusal.Reason {
    package var explanation: String {
        switch self {
        case .authentication, .handshake(.otherCertificate): "the secrets or certificates do not match"
        case .otherTransport: "network.type differs"
        case .handshake(.otherCluster): "cluster_name differs"
        case .handshake(.otherSettings): "replica_count, virtual_nodes or storage.max_value_mb differs"
        case .handshake(.unsupportedVersion): "the releases are too far apart; " + LinkRefusal.upgradePath
        case .handshake(.malformedHello), .handshake(.sameNode): "the protocol versions differ"
        }
    }
}
