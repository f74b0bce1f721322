/// The protocol that connects members; all members of a cluster use the same one.
package enum TransportProtocol: Hashable, Sendable, CaseIterable {
    case tcp
    case quic
}
