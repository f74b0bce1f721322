package import GridIdentity

/// Where a connection comes from: a network, and a machine in it.
///
/// A host with one IPv6 address can usually use every address in the same /64 network.
package struct AddressOrigin: Hashable, Sendable {
    /// The first half of an IPv6 address; all of an IPv4 address.
    package let network: UInt64
    /// The second half of an IPv6 address.
    private let machine: UInt64

    /// Takes the numeric address of a peer apart; `nil` when the host is a name.
    package init?(_ address: NodeAddress) {
        guard let bytes = SocketAddress(literal: address)?.bytes else { return nil }
        func number(_ range: Range<Int>) -> UInt64 { bytes[range].reduce(0) { $0 << 8 | UInt64($1) } }
        // Both layouts begin with the family and the port; in IPv6, the flow label precedes the address.
        let isVersion4 = bytes.count == 16
        network = isVersion4 ? number(4..<8) : number(8..<16)
        machine = isVersion4 ? 0 : number(16..<24)
    }
}
