import GridDeterminism
import GridIdentity
import GridReplication
import Testing

@testable import GridSidecar

@Suite("Where members serve clients")
struct ClientAddressTests {
    private let members = (0..<4).map { NodeID(name: "node-\($0)", epoch: 1) }
    private let start = Instant(nanoseconds: 0)

    @Test("Clients wait only for members that were never asked, and a known address is not asked for again")
    func asking() {
        var book = AddressBook()
        book.note(.serves(NodeAddress("10.0.0.1:6379")), of: members[0], at: start)
        book.note(nil, of: members[1], at: start)
        for _ in 0..<3 { book.note(.serves(nil), of: members[2], at: start) }

        let due = [0, 1, 4].map { book.takeDue(among: members, at: start + .seconds($0)) }

        #expect(book.strangers(among: members) == [members[3]])
        #expect(due == [[members[3]], [members[1], members[3]], Array(members[1...])])
    }

    @Test(
        "What is announced replaces the host, the port or both",
        arguments: [
            ("0.0.0.0:6379", "", "peer:6379"), ("10.0.0.1:6379", "", "10.0.0.1:6379"),
            ("0.0.0.0:6379", "cache.example:0", "cache.example:6379"),
            ("0.0.0.0:6379", "0.0.0.0:7000", "peer:7000"),
            ("10.0.0.1:6379", "cache.example:7000", "cache.example:7000"),
        ])
    func announcing(bound: String, announced: String, expected: String) throws {
        let address = try #require(NodeAddress(bound))
        var configuration = RESPServerConfiguration(bindAddress: address)
        configuration.announcedAddress = NodeAddress(announced)

        #expect(configuration.addressForClients(bound: address, peerHost: "peer").description == expected)
    }
}
