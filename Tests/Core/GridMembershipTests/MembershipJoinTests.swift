import GridDeterminism
import GridIdentity
import GridMembership
import Testing

@Suite("Joining, reconnecting and leaving")
struct MembershipJoinTests {
    @Test("A node without another seed than itself is joined at once and asks nobody")
    func founder() {
        let node = TestNode(member("a", 1))

        let effects = node.start(seeds: [address(1), address(1)], at: .zero)

        #expect(node.isJoined)
        #expect(effects.isEmpty)
        #expect(node.run(until: seconds(100)).isEmpty)
    }

    @Test("Every seed is asked once at the start, the own address and repetitions left out")
    func asksSeeds() {
        let node = TestNode(member("a", 1))

        let effects = node.start(seeds: [address(2), address(1), address(3), address(2)], at: .zero)

        #expect(effects.messages.map(\.destination) == [address(2), address(3)])
        #expect(effects.messages.allSatisfy { $0.message.content.isPushPullRequest })
        #expect(!node.isJoined)
    }

    @Test("A seed's answer joins the node and ends the asking")
    func answered() {
        let node = TestNode(member("a", 1))
        _ = node.start(seeds: [address(2)], at: .zero)

        let effects = node.receive(
            MembershipMessage(
                sender: member("b", 2), content: .pushPullReply, claims: [MemberClaim(member("c", 3))]),
            at: seconds(0.1))

        #expect(node.isJoined)
        #expect(effects.changes == [.joined(member("b", 2)), .joined(member("c", 3))])
        #expect(node.membership.members.map(\.id.name) == ["a", "b", "c"])
        let asked = node.run(until: seconds(2)).messages.filter(\.message.content.isPushPullRequest)
        #expect(asked.isEmpty)
    }

    @Test("A node whose seeds do not answer considers itself the first after three seconds, and keeps asking")
    func gracePeriod() {
        let node = TestNode(member("a", 1))
        _ = node.start(seeds: [address(2)], at: .zero)

        _ = node.run(until: seconds(2.999))
        #expect(!node.isJoined)
        _ = node.run(until: seconds(3))
        #expect(node.isJoined)

        // A pause of one second and a quarter at most, then of two seconds for ever.
        let early = node.run(until: seconds(100)).messages.count
        let late = node.run(until: seconds(1_000)).messages.count
        #expect((39...49).contains(early), "\(early)")
        #expect((360...450).contains(late), "\(late)")
    }

    @Test(
        "A seed that is given as a host name is looked up for every attempt, and asked wherever it is found")
    func hostNames() throws {
        let seed = try #require(NodeAddress("cache.internal:7000"))
        let node = TestNode(member("a", 1))

        let first = node.start(seeds: [seed], at: .zero)
        let unknown = node.found(seed, at: [], now: .zero)
        let second = node.run(until: seconds(1.25)).filter { $0 == .lookUp(seed) }
        let asked = node.found(seed, at: [address(1), address(2), address(3)], now: seconds(1.25)).messages

        #expect(first == [.lookUp(seed)] && unknown.isEmpty && second.count == 1)
        #expect(Set(asked.map(\.destination)) == [address(2), address(3)])
        #expect(asked.allSatisfy { $0.message.content.isPushPullRequest })
    }

    @Test(
        "A host name that leads to a live member is left alone for a while, until the member is gone"
    )
    func foundHostName() throws {
        let seed = try #require(NodeAddress("cache.internal:7000"))
        let node = TestNode(member("a", 1))
        _ = node.start(seeds: [seed], at: .zero)
        _ = node.found(seed, at: [address(2)], now: .zero)
        _ = node.receive(MembershipMessage(sender: member("b", 2), content: .pushPullReply), at: .zero)

        let quiet = node.run(until: seconds(3))
        _ = node.receive(
            MembershipMessage(sender: member("b", 2, .left), content: .gossip), at: seconds(3))
        let gone = node.run(until: seconds(60))

        #expect(!quiet.contains(.lookUp(seed)))
        #expect(gone.count { $0 == .lookUp(seed) } >= 4)
    }

    @Test(
        "Of a host name that stands for many, those are asked that are no live members, and others each time")
    func manyTargets() throws {
        let seed = try #require(NodeAddress("cache.internal:7000"))
        let node = TestNode(member("a", 1))
        _ = node.start(seeds: [seed], at: .zero)
        _ = node.receive(MembershipMessage(sender: member("b", 2), content: .pushPullReply), at: .zero)

        let targets = (1...60).map { address($0) }
        let asked = (0..<20).map { _ in
            Set(node.found(seed, at: targets, now: seconds(1)).messages.map(\.destination))
        }

        #expect(asked.allSatisfy { $0.count == 16 && !$0.contains(address(1)) && !$0.contains(address(2)) })
        #expect(asked.reduce(into: Set()) { $0.formUnion($1) }.count == 58)
    }

    @Test("A seed by host name that has found this node first is still asked to let it in")
    func knownHostName() throws {
        let seed = try #require(NodeAddress("cache.internal:7000"))
        let node = TestNode(member("a", 1))
        _ = node.start(seeds: [seed], at: .zero)
        _ = node.receive(MembershipMessage(sender: member("b", 2), content: .gossip), at: .zero)

        let asked = node.found(seed, at: [address(2)], now: seconds(1)).messages

        #expect(asked.filter(\.message.content.isPushPullRequest).map(\.destination) == [address(2)])
    }

    @Test("A full exchange is answered with everything that is believed")
    func answersList() throws {
        let node = TestNode(member("a", 1))
        for name in [member("b", 2), member("c", 3, .dead), member("d", 4, .left)] {
            _ = node.receive(
                MembershipMessage(sender: member("x", 99), content: .gossip, claims: [MemberClaim(name)]),
                at: .zero)
        }

        let effects = node.receive(
            MembershipMessage(sender: member("y", 98), content: .pushPullRequest), at: seconds(30))

        let reply = try #require(effects.messages.first)
        #expect(reply.destination == address(98) && reply.message.content == .pushPullReply)
        let claims = reply.message.claims.sorted { $0.member.id < $1.member.id }
        #expect(claims.map(\.member.id.name) == ["b", "c", "d", "x", "y"])
        #expect(claims.map(\.secondsSinceDeparture) == [0, 30, 30, 0, 0])
    }

    @Test("A node that finds itself dead in a list refutes before it answers")
    func refutesInAnswer() throws {
        let node = TestNode(member("a", 1))

        let effects = node.receive(
            MembershipMessage(
                sender: member("b", 2), content: .pushPullRequest,
                claims: [MemberClaim(member("a", 1, .dead))]
            ), at: .zero)

        #expect(try #require(effects.messages.first).message.sender == member("a", 1, incarnation: 1))
    }

    @Test("The address of a dead member is contacted for ever, that of a member that left is not")
    func contactsDead() throws {
        var configuration = MembershipConfiguration()
        configuration.deadMemberRetention = .seconds(3_600)
        let node = TestNode(member("a", 1), configuration: configuration)
        _ = node.start(at: .zero)
        for claim in [member("b", 2), member("c", 3)] {
            _ = node.receive(MembershipMessage(sender: claim, content: .gossip), at: .zero)
        }
        for claim in [member("b", 2, .dead), member("c", 3, .left)] {
            _ = node.receive(
                MembershipMessage(
                    sender: member("x", 99, .left), content: .gossip, claims: [MemberClaim(claim)]),
                at: seconds(1))
        }

        var contacts: [Instant] = []
        for _ in 0..<10_000 {
            guard let deadline = node.nextDeadline, deadline < seconds(5_000) else { break }
            for (_, destination) in node.reachedDeadline(at: deadline).messages {
                #expect(destination == address(2))
                contacts.append(deadline)
            }
        }

        let first = try #require(contacts.first)
        #expect(first >= seconds(3) && first <= seconds(3.5))
        for (earlier, later) in zip(contacts, contacts.dropFirst()) {
            #expect(later.elapsed(since: earlier) <= .milliseconds(12_500))
        }
        let end = try #require(contacts.last)
        #expect(end > seconds(4_987), "\(end)")
        #expect(node.state(of: "b") == nil)
    }

    @Test(
        "Of forgotten members only the 32 latest addresses are contacted, and those no more where somebody is"
    )
    func formerAddresses() {
        var configuration = MembershipConfiguration()
        configuration.deadMemberRetention = .seconds(60)
        let node = TestNode(member("a", 1), configuration: configuration)
        _ = node.start(at: .zero)
        for number in 2..<42 {
            let claim = MemberClaim(member("n\(number)", number, .dead))
            _ = node.receive(
                MembershipMessage(sender: member("x", 99, .left), content: .gossip, claims: [claim]),
                at: .zero + .milliseconds(number))
        }
        _ = node.run(until: seconds(70))

        let contacts = Set(node.run(until: seconds(3_000)).messages.map(\.destination))
        #expect(contacts == Set((10..<42).map { address($0) }))

        _ = node.receive(MembershipMessage(sender: member("y", 20), content: .gossip), at: seconds(3_000))
        for step in 1...100 {
            let now = seconds(3_000 + Double(step) / 5)
            _ = node.hearAnswers(to: node.run(until: now), from: member("y", 20), at: now)
        }
        _ = node.receive(
            MembershipMessage(sender: member("y", 20, .left), content: .gossip), at: seconds(3_020))
        let later = node.run(until: seconds(5_000)).messages.map(\.destination)
        #expect(later.contains(address(10)) && !later.contains(address(20)))
    }

    @Test("A seed that nobody is known at is contacted for ever after joining")
    func contactsSeeds() {
        let node = TestNode(member("a", 1))
        _ = node.start(seeds: [address(2), address(3)], at: .zero)
        _ = node.receive(MembershipMessage(sender: member("b", 2), content: .pushPullReply), at: .zero)

        let destinations = node.run(until: seconds(300)).messages
            .filter { $0.message.content.isPing && $0.destination == address(3) }

        #expect(destinations.count >= 24)
    }

    @Test("A seed is contacted again once the member there has moved: somebody else may start there")
    func movedSeed() {
        let node = TestNode(member("a", 1))
        _ = node.start(seeds: [address(2)], at: .zero)
        _ = node.receive(MembershipMessage(sender: member("b", 2), content: .pushPullReply), at: .zero)
        _ = node.run(until: seconds(3))

        // Too short for somebody to be given up.
        _ = node.receive(
            MembershipMessage(sender: member("b", 5, epoch: 2), content: .gossip), at: seconds(3))
        let messages = node.run(until: seconds(5.5)).messages

        #expect(node.state(of: "b")?.isLive == true)
        #expect(messages.contains { $0.message.content.isPing && $0.destination == address(2) })
    }

    @Test("A seed is found when a member has the seed's host name for its address")
    func namedMember() throws {
        let seed = try #require(NodeAddress("cache-0.cache:7000"))
        let node = TestNode(member("a", 1))
        _ = node.start(seeds: [seed], at: .zero)
        _ = node.found(seed, at: [address(2)], now: .zero)
        let named = Member(id: NodeID(name: "b", epoch: 1), address: seed)
        _ = node.receive(MembershipMessage(sender: named, content: .pushPullReply), at: .zero)

        let effects = node.run(until: seconds(3))
        let asked = node.found(seed, at: [address(2)], now: seconds(3))
        let strangers = node.membership.findStrangers()

        #expect(!effects.contains(.lookUp(seed)) && asked.isEmpty && strangers.isEmpty)
    }

    @Test("Seeds that start long after a node, one after the other, are all found")
    func lateSeeds() {
        let network = VirtualNetwork(count: 3, seed: 5)
        network.start(0, seeds: [1, 2])
        for seed in 1...2 {
            network.run(for: .seconds(10))
            network.start(seed, seeds: [])
            let duration = network.run(atMost: .seconds(20)) { $0.hasConverged }
            #expect(duration != nil, "seed \(seed)")
        }
    }

    @Test("A node that leaves says so at once, then a limited number of times, then falls silent")
    func leaves() {
        let node = TestNode(member("a", 1))
        _ = node.start(at: .zero)
        _ = node.receive(MembershipMessage(sender: member("b", 2), content: .gossip), at: .zero)
        _ = node.run(until: seconds(0.01))

        let first = node.leave(at: seconds(0.01)).messages
        let rest = node.run(until: seconds(60)).messages

        #expect(first.map(\.message.sender.state) == [.left])
        #expect(rest.count == 5)
        #expect(node.hasLeft)
        #expect(node.nextDeadline == nil)
        #expect(node.leave(at: seconds(60)).isEmpty)
    }

    @Test("A node that left does not call itself alive again when it is called dead")
    func staysGone() {
        let node = TestNode(member("a", 1))
        _ = node.leave(at: .zero)

        _ = node.receive(
            MembershipMessage(
                sender: member("b", 2), content: .gossip,
                claims: [MemberClaim(member("a", 1, .dead, incarnation: 3))]), at: .zero)

        #expect(node.membership.local == member("a", 1, .left, incarnation: 4))
    }

    @Test("A list that exceeds a mebibyte is sent in part, and the message keeps the limit")
    func hugeList() throws {
        let node = TestNode(member("a", 1))
        let padding = String(repeating: "n", count: 240)
        for index in 0..<1_600 {
            let other = Member(
                id: NodeID(name: "\(padding)\(index)", epoch: 1), address: longAddress(index, padding),
                zone: padding)
            _ = node.receive(MembershipMessage(sender: other, content: .gossip), at: .zero)
        }

        let effects = node.receive(
            MembershipMessage(sender: member("y", 98), content: .pushPullRequest), at: .zero)

        guard case .send(let payload, _) = effects.last else {
            Issue.record("no answer")
            return
        }
        #expect(payload.count <= 1_048_576 && payload.count > 1_047_000)
        #expect(try #require(effects.messages.first).message.claims.count < 1_600)
    }

    private func longAddress(_ index: Int, _ padding: String) -> NodeAddress {
        guard let address = NodeAddress(host: "\(padding)\(index)", port: 7000) else {
            preconditionFailure("the host is too long")
        }
        return address
    }

    @Test("Gossip keeps to its byte limit and still tells everything, the least told first")
    func gossipLimit() {
        let node = TestNode(member("a", 1))
        _ = node.start(at: .zero)
        let claims = (0..<100).map { MemberClaim(member("member-with-a-long-name-\($0)", 300 + $0)) }
        _ = node.receive(
            MembershipMessage(sender: member("x", 99), content: .gossip, claims: claims), at: .zero)

        var told: [NodeID: Int] = [:]
        for effect in node.run(until: seconds(20)) {
            guard case .send(let payload, _) = effect,
                let message = try? MembershipMessage.decode(payload.span), message.content == .gossip
            else { continue }
            #expect(payload.count <= 1_400)
            for claim in message.claims { told[claim.member.id, default: 0] += 1 }
        }

        for claim in claims { #expect(told[claim.member.id, default: 0] >= 1, "\(claim.member.id)") }
    }
}
