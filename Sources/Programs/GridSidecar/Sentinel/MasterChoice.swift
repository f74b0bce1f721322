import GridDeterminism
import GridIdentity

/// Picks the master for a client host that has none, or has lost it.
///
/// The choice depends only on the client's address and on the candidates, so Sentinels that are asked at once name the same node.
struct MasterChoice {
    struct Candidate: Hashable {
        let node: NodeID
        /// Where clients reach it.
        let address: NodeAddress
        /// The host at which its peers reach it, which is often an IP address even if `address` has a name.
        let peerHost: String
        let zone: String
    }

    /// IPv4 addresses with a shorter common prefix are not assumed to be in the same zone.
    private static let minimumPrefixLength = 16

    let candidates: [Candidate]

    /// A node on the client's host; otherwise one in the zone whose addresses are most like the client's; otherwise any.
    ///
    /// Among those, rendezvous hashing spreads the clients, and moves only those of a node that comes or goes.
    func master(for host: String) -> Candidate? {
        let host = Self.bare(host)
        var near = candidates.filter { [$0.address.host, $0.peerHost].contains(host) }
        if near.isEmpty, let zone = zone(of: host) { near = candidates.filter { $0.zone == zone } }
        return (near.isEmpty ? candidates : near).max { Self.rank($0, for: host) < Self.rank($1, for: host) }
    }

    /// Guesses a client's zone from the longest common IPv4 prefix with a candidate, since clouds give each zone its own subnets.
    private func zone(of host: String) -> String? {
        guard let client = Self.number(of: host) else { return nil }
        let lengths = candidates.map {
            Self.number(of: $0.peerHost).map { ($0 ^ client).leadingZeroBitCount } ?? 0
        }
        guard let longest = lengths.max(), longest >= Self.minimumPrefixLength else { return nil }
        let zones = Set(zip(candidates, lengths).filter { $1 == longest }.map(\.0.zone))
        return zones.count == 1 ? zones.first : nil
    }

    private static func rank(_ candidate: Candidate, for host: String) -> UInt64 {
        var hash = StableHash()
        hash.combine(host)
        hash.combine(candidate.node.name)
        return hash.value
    }

    /// Without the brackets of IPv6, and without the prefix that an IPv4 client has at an IPv6 socket.
    static func bare(_ host: String) -> String {
        let inner = host.filter { $0 != "[" && $0 != "]" }
        return inner.hasPrefix("::ffff:") ? String(inner.dropFirst(7)) : inner
    }

    /// `nil` unless the host is an IPv4 address.
    private static func number(of host: String) -> UInt32? {
        let parts = host.split(separator: ".").map { UInt8($0) }
        guard parts.count == 4, !parts.contains(nil) else { return nil }
        return parts.reduce(0) { $0 << 8 | UInt32($1 ?? 0) }
    }
}
