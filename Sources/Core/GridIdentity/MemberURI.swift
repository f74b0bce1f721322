/// Which node a certificate is for: `gridcache://CLUSTER/NODE`.
///
/// Certificates carry it as a subject alternative name. Characters that a URI does not permit are percent-encoded.
///
/// Source: RFC 3986, section 2.1, and RFC 5280, section 4.2.1.6.
package struct MemberURI: Hashable, Sendable {
    private static let scheme = "gridcache://"

    package let cluster: ClusterName
    /// The name of the node, whatever its epoch.
    package let nodeName: String

    /// Names a node.
    ///
    /// - Precondition: `nodeName` satisfies ``NodeID/isValidName(_:)``.
    package init(cluster: ClusterName, nodeName: String) {
        precondition(NodeID.isValidName(nodeName), "\(nodeName) is no name of a node")
        self.cluster = cluster
        self.nodeName = nodeName
    }

    /// Reads a URI; `nil` when it names no node of a cluster.
    package init?(_ text: some StringProtocol) {
        guard text.hasPrefix(Self.scheme) else { return nil }
        let parts = text.dropFirst(Self.scheme.count).split(
            separator: "/", omittingEmptySubsequences: false)
        guard parts.count == 2, let clusterText = PercentCoding.text(parts[0]),
            let cluster = ClusterName(clusterText), let nodeName = PercentCoding.text(parts[1]),
            NodeID.isValidName(nodeName)
        else { return nil }
        self.init(cluster: cluster, nodeName: nodeName)
    }
}

extension MemberURI {
    /// Whether both name the same node; names are compared by their bytes.
    package static func == (left: MemberURI, right: MemberURI) -> Bool {
        left.cluster == right.cluster && left.nodeName.hasSameBytes(as: right.nodeName)
    }
}

extension MemberURI: CustomStringConvertible {
    package var description: String {
        "\(Self.scheme)\(PercentCoding.segment(cluster.rawValue.utf8))/\(PercentCoding.segment(nodeName.utf8))"
    }
}
