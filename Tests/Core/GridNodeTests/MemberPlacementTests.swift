import GridIdentity
import GridMembership
import GridPlacement
import Testing

@testable import GridNode

@Suite("Who takes part in placement")
struct MemberPlacementTests {
    @Test(
        "Members on trial own nothing, unless they are more than a third",
        arguments: [(1, 1, false), (2, 1, false), (3, 1, true), (4, 2, false), (9, 3, true), (9, 4, false)])
    func trial(count: Int, trialCount: Int, areSpared: Bool) throws {
        let members = try (0..<count).map { try member($0, isOnTrial: $0 < trialCount) }

        let weights = members.ringMembers(without: []).map(\.weight)

        let expected = (0..<count).map { areSpared && $0 < trialCount ? 0 : 7 } as [UInt16]
        #expect(weights == expected)
    }

    @Test("Who leaves owns nothing")
    func leaver() throws {
        let members = try (0..<3).map { try member($0, isOnTrial: false) }

        #expect(members.ringMembers(without: [members[1].id]).map(\.weight) == [7, 0, 7])
    }

    private func member(_ index: Int, isOnTrial: Bool) throws -> Member {
        Member(
            id: NodeID(name: "m\(index)", epoch: 1),
            address: try #require(NodeAddress(host: "10.0.0.1", port: UInt16(7_000 + index))), weight: 7,
            isOnTrial: isOnTrial)
    }
}
