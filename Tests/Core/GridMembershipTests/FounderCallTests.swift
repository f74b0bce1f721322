import GridDeterminism
import GridIdentity
import GridMembership
import Testing

@Suite("The first node, which has no seeds")
struct FounderCallTests {
    private static let configuration = {
        var configuration = MembershipConfiguration()
        (configuration.mayBeCalled, configuration.deadMemberRetention) = (true, .seconds(60))
        return configuration
    }()

    private func makeCluster(of count: Int) -> VirtualNetwork {
        let network = VirtualNetwork(count: count + 1, seed: 1, configuration: Self.configuration)
        for index in 0..<count { network.start(index, epoch: UInt64(index) + 1) }
        network.run(for: .seconds(10))
        return network
    }

    /// How many members the first node knows at the moment at which it joins.
    private func countAtJoin(in network: VirtualNetwork) -> Int? {
        _ = network.run(atMost: .seconds(5)) { $0.nodes[0]?.isJoined == true }
        return network.nodes[0]?.membership.liveMemberCount
    }

    @Test("It founds a cluster once nobody has called within the bootstrap timeout", arguments: [[], [1]])
    func founding(seeds: [Int]) {
        let node = TestNode(member("a", 1), configuration: Self.configuration)
        _ = node.start(seeds: seeds.map { address($0) }, at: .zero)

        _ = node.run(until: seconds(2.9))
        #expect(!node.isJoined)
        _ = node.run(until: seconds(3))
        #expect(node.isJoined)
    }

    @Test(
        "After any absence it joins its cluster, not one of its own", arguments: [false, true], [0, 5, 200])
    func returning(isGraceful: Bool, absence: Int) {
        let network = makeCluster(of: 3)
        if isGraceful { network.leave(0) }
        network.run(for: .seconds(1))
        network.crash(0)
        network.run(for: .seconds(absence))

        network.start(0, epoch: 100, seeds: [])

        #expect(countAtJoin(in: network) == 3)
    }

    @Test("It is called by members that have started since, and that have other seeds")
    func nobodysSeed() {
        let network = makeCluster(of: 2)
        network.leave(0)
        network.run(for: .seconds(2))
        network.crash(0)
        network.start(2, epoch: 50, seeds: [1])
        network.run(for: .seconds(5))
        network.crash(1)
        network.run(for: .seconds(100))

        network.start(0, epoch: 100, seeds: [])

        #expect(countAtJoin(in: network) == 2)
    }

    @Test("A node that is as new does not end its wait, and is let in after a second")
    func newcomer() {
        let node = TestNode(member("a", 1), configuration: Self.configuration)
        _ = node.start(at: .zero)

        let request = MembershipMessage(sender: member("b", 2), content: .pushPullRequest)
        #expect(node.receive(request, at: seconds(0.1)).isEmpty)
        #expect(node.run(until: seconds(0.9)).isEmpty && !node.isJoined)
        let answers = node.run(until: seconds(1)).messages.filter {
            if case .pushPullReply = $0.message.content { true } else { false }
        }
        #expect(answers.map(\.destination) == [address(2)] && node.isJoined)
    }

    @Test("It asks for calls if its seed is another name for itself")
    func ownName() throws {
        let seed = try #require(NodeAddress(host: "first.example", port: 7000))
        let node = TestNode(member("a", 1), configuration: Self.configuration)
        _ = node.start(seeds: [seed], at: .zero)

        _ = node.found(seed, at: [address(1)], now: seconds(0.1))
        #expect(node.membership.local.capabilities.isEmpty)
        _ = node.receive(MembershipMessage(sender: member("b", 2), content: .gossip), at: seconds(0.2))
        _ = node.found(seed, at: [address(1)], now: seconds(0.3))
        #expect(node.membership.local.capabilities == .awaitsCalls)
    }

    @Test(
        "Only the three oldest members call, and only a member without seeds",
        arguments: [(2, true, 20), (3, true, 0), (2, false, 0)])
    func cost(olderCount: Int, hasNoSeeds: Bool, callCount: Int) {
        let node = TestNode(member("local", 1, epoch: 9))
        _ = node.start(at: .zero)
        var absent = member("absent", 2, .left)
        if hasNoSeeds { absent.capabilities = .awaitsCalls }
        let older = (0..<olderCount).map { member("older-\($0)", $0 + 3) }
        let claims = (older + [absent]).map { MemberClaim($0) }
        _ = node.receive(MembershipMessage(sender: older[0], content: .gossip, claims: claims), at: .zero)

        var pingCount = 0
        for step in 1...200 {
            let now = Instant.zero + .milliseconds(50 * step)
            let effects = node.run(until: now)
            pingCount += effects.messages.count { $0.destination == absent.address }
            for peer in older { _ = node.hearAnswers(to: effects, from: peer, at: now) }
        }

        #expect(pingCount == callCount)
    }
}
