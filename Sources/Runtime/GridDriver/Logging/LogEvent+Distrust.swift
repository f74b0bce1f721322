import GridIdentity
import GridTLS
import GridTransport

extension LogEvent {
    /// The advice to the operator when a node's name does not match its certificate.
    static let certificateRemedy =
        "issue the node a certificate for the URI gridcache://CLUSTER/NODE, using its cluster_name and "
        + "local_node_id"

    /// The line for a connection that failed because one end does not trust the other.
    init(_ peer: DistrustedPeer) {
        let failure = peer.failure
        var event = LogEvent(.warn, "link.distrusted").with("reason", Self.reason(of: failure.problem))
            .with("by", failure.isVerdictOfPeer ? "peer" : "this_node")
        if let address = peer.address {
            event = event.with(peer.hasConnected ? "remote" : "address", address)
        }
        self = event.with("details", failure.details)
            .with("remedy", Self.remedy(for: failure.problem, ofPeer: !failure.isVerdictOfPeer))
    }

    /// The key by which repeated lines are suppressed; it omits the port, which differs for each inbound connection.
    static func repeatedKind(of peer: DistrustedPeer) -> String {
        let judge = peer.failure.isVerdictOfPeer ? "distrusted by" : "distrusted"
        return "\(judge) \(reason(of: peer.failure.problem)) \(peer.address?.host ?? "")"
    }

    private static func reason(of problem: TLSFailure.Problem) -> String {
        switch problem {
        case .expired: "expired_certificate"
        case .notYetValid: "certificate_not_yet_valid"
        case .unknownAuthority: "unknown_authority"
        case .wrongPurpose: "wrong_purpose"
        case .missingCertificate: "no_certificate"
        case .otherSecret: "other_secret"
        case .unencrypted: "not_encrypted"
        case .damaged: "damaged"
        case .other: "tls_failed"
        }
    }

    /// The advice to the operator; `isOfPeer` is whether the certificate in question is the peer's or this node's.
    private static func remedy(for problem: TLSFailure.Problem, ofPeer isOfPeer: Bool) -> String {
        let owner = isOfPeer ? "the peer" : "this node"
        return switch problem {
        case .expired: "renew the certificate of \(owner) and send it SIGHUP"
        case .notYetValid: "check the clocks of both machines"
        case .unknownAuthority:
            "use certificates signed by a CA that is in every node's network.tls.ca_file"
        case .wrongPurpose: "give \(owner) a certificate valid for both client and server authentication"
        case .missingCertificate: "set network.tls on \(owner)"
        case .otherSecret: "put a shared secret in network.secret_file on both nodes"
        case .unencrypted: "set network.tls or network.secret_file on both nodes, or on neither"
        case .damaged: "check for anything that alters traffic between the nodes"
        case .other: "compare the network settings of both nodes"
        }
    }
}
