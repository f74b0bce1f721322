import GridCommands
import GridIdentity
import GridPlacement
import GridReplication
import Testing

@testable import GridSidecar

@Suite("Which node lists which slots for cluster clients")
struct ListingShareTests {
    private func id(_ number: Int) -> NodeID { NodeID(name: "n\(number)", epoch: 1) }

    private func table(_ count: Int) -> PlacementTable {
        PlacementTable(
            members: (0..<count).map { RingMember(id: id($0)) },
            configuration: PlacementConfiguration(virtualNodeCount: 16))
    }

    private func served(_ count: Int, draining: [Int] = []) throws -> [ServingMember] {
        try (0..<count).map { number in
            let address = try #require(NodeAddress(host: "10.0.0.\(number + 1)", port: 6379))
            var member = ServingMember(node: id(number), address: address)
            member.isDraining = draining.contains(number)
            return member
        }
    }

    private func seniority(_ rank: UInt32, isMapInUse: Bool = true) -> ClientReport.Seniority {
        var seniority = ClientReport.Seniority()
        (seniority.rank, seniority.isMapInUse) = (rank, isMapInUse)
        return seniority
    }

    /// The share of each node; a rank of `nil` stands for 0.5.0.
    private func shares(ranks: [UInt32?], draining: [Int] = []) throws -> [SlotSet?] {
        let (table, served) = (table(ranks.count), try served(ranks.count, draining: draining))
        var statuses: [NodeID: ClientReport.Status] = [:]
        for (member, rank) in zip(served, ranks) {
            var status = ClientReport.Status()
            (status.address, status.seniority) = (member.address, rank.map { seniority($0) })
            statuses[member.node] = status
        }
        return served.map { member in
            var share = ListingShare()
            return share.slots(of: member.node, in: table, served: served, statuses: statuses)
        }
    }

    @Test("Masters that every slot map has list their own slots, and so do all beside one of 0.5.0")
    func ownSlots() throws {
        #expect(try shares(ranks: [0, 0, 0]) == [nil, nil, nil])
        #expect(try shares(ranks: [nil, 0, 1]) == [nil, nil, nil])
    }

    @Test("A join changes no share")
    func join() throws {
        let (table, served) = (table(3), try served(3))
        let before = (0..<3).map { ClusterTopology(table, served: served, local: id($0)).localSlots }

        #expect(try shares(ranks: [0, 0, 0, 1, .max]) == before + [SlotSet(), SlotSet()])
    }

    @Test("The next oldest master lists the slots of those that drain")
    func drain() throws {
        let counts = try shares(ranks: [0, 0, 1, 2], draining: [0, 1]).map { $0?.count }

        #expect(counts == [0, 0, 16_384, 0])
    }

    @Test("A node ranks behind the others only if a slot map without it may be in use")
    func ranks() {
        var (early, late) = (ClientReport.Seniority(), ClientReport.Seniority())
        early.follow([seniority(0, isMapInUse: false)], isListed: true)
        late.follow([seniority(0, isMapInUse: false), seniority(2), seniority(.max)], isListed: true)
        #expect([early, late] == [seniority(0, isMapInUse: false), seniority(3)])

        early.follow([late], isListed: true)
        #expect(early == seniority(0))
        early.follow([late], isListed: false)
        early.follow([late], isListed: true)
        #expect(early == seniority(4))
    }
}
