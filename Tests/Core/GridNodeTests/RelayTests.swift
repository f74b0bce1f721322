import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
import Testing

@testable import GridNode

@Suite("Relay")
struct RelayTests {
    private let ownership = makeOwnership(local: 0, count: 4)

    /// A key whose owners are exactly these members.
    private func key(ownedBy owners: [UInt16]) -> [UInt8] {
        for number in 0..<10_000 {
            let key = bytes("key-\(number)")
            if Array(ownership.table.owners(of: KeySlot(of: key.span))) == owners { return key }
        }
        fatalError("no key is owned by \(owners)")
    }

    private func recipients(of owners: [UInt16], from sender: Int, isNew: Bool) throws -> [NodeID] {
        let relay = Relay(from: identity(sender).node, placedBy: 1, ownership)
        let version = Version(
            timestamp: HybridTimestamp(wall: WallTime(milliseconds: 5), counter: 0),
            origin: OriginTag(rawValue: 1))
        return relay.passOn(
            key(ownedBy: owners).span, EntryMetadata(version: version), bytes("value").span, isNew: isNew
        ).map(\.peer)
    }

    @Test("When the sender places the slots as this node does, only who is no owner passes its entries on")
    func samePlacement() {
        let relay = Relay(from: identity(1).node, placedBy: ownership.table.fingerprint, ownership)

        #expect(!relay.isNeeded(for: KeySlot(of: key(ownedBy: [0, 1]).span)))
        #expect(relay.isNeeded(for: KeySlot(of: key(ownedBy: [1, 2]).span)))
    }

    @Test("When the sender places the slots otherwise, every entry may have to be passed on")
    func otherPlacement() {
        let relay = Relay(from: identity(1).node, placedBy: 1, ownership)

        #expect(relay.isNeeded(for: KeySlot(of: key(ownedBy: [0, 1]).span)))
    }

    @Test("An owner passes news on to the other owners, but not back")
    func newsAtOwner() throws {
        #expect(try recipients(of: [0, 1], from: 3, isNew: true) == [identity(1).node])
        #expect(try recipients(of: [0, 1], from: 1, isNew: true) == [])
    }

    @Test("An owner passes on what it knows already only if the sender is no owner")
    func knownAtOwner() throws {
        #expect(try recipients(of: [0, 1], from: 3, isNew: false) == [identity(1).node])
        #expect(try recipients(of: [1, 0], from: 1, isNew: false) == [])
    }

    @Test("Who was taken for an owner passes news on to those who are, and what it knows already to nobody")
    func notAnOwner() throws {
        #expect(try recipients(of: [1, 2], from: 3, isNew: true) == [identity(1).node, identity(2).node])
        #expect(try recipients(of: [2, 1], from: 3, isNew: false) == [])
    }

    @Test("Who is no owner carries the entry, so that it finds its way when the slots are placed anew")
    func carried() throws {
        _ = try recipients(of: [0, 1], from: 3, isNew: true)
        #expect(ownership.outboxes[1]?.carried.count == 0)

        _ = try recipients(of: [1, 2], from: 3, isNew: true)

        #expect(ownership.outboxes[1]?.carried.map(\.form.bytes) == [bytes("value")])
        #expect(ownership.outboxes[2]?.carried.map(\.form.bytes) == [bytes("value")])
    }

    @Test("An owner that took this node for one gets its news back, because it need not hold what it carried")
    func backToOwner() throws {
        #expect(try recipients(of: [1, 2], from: 1, isNew: true) == [identity(1).node, identity(2).node])
    }
}
