import GridDeterminism
import GridIdentity
import GridMembership
import Testing

@Suite("Coming back")
struct MembershipReturnTests {
    @Test("A node that was given up comes back at once, and the second time, but not the third")
    func flapping() {
        let node = started(knowing: 3)
        for round in 0..<2 {
            let effects = node.receive(verdict(.dead, on: node), at: seconds(Double(10 * round)))
            #expect(effects.changes.isEmpty)
            #expect(node.membership.local.incarnation == UInt64(round + 1))
        }

        let effects = node.receive(verdict(.dead, on: node), at: seconds(20))

        #expect(effects.changes == [.died(member("a", 1, .dead, incarnation: 2), .reported)])
        #expect(node.membership.condition.isHeldDown)
        #expect(node.membership.statistics.holdDownCount == 1)
        node.membership.checkInvariants()
    }

    @Test("A node that hears others but misses most answers stays away at once, unless it had stood still")
    func struggling() {
        let nodes = [started(knowing: 9), started(knowing: 9)]
        for node in nodes {
            for second in 1...12 {
                _ = node.run(until: seconds(Double(second)))
                _ = node.receive(
                    MembershipMessage(sender: member("b", 2), content: .gossip), at: seconds(Double(second)))
            }
            #expect(node.membership.condition.healthScore >= 4)
        }

        _ = nodes[0].receive(verdict(.dead, on: nodes[0]), at: seconds(13))
        _ = nodes[1].reachedDeadline(at: seconds(20))
        _ = nodes[1].receive(verdict(.dead, on: nodes[1]), at: seconds(20))

        #expect(nodes[0].membership.condition.isHeldDown)
        #expect(!nodes[1].membership.condition.isHeldDown)
    }

    @Test("Deaths are forgotten after ten minutes")
    func oldDeaths() {
        let node = started(knowing: 3)
        for round in 0..<4 {
            _ = node.receive(verdict(.dead, on: node), at: seconds(Double(601 * round)))
            #expect(!node.membership.condition.isHeldDown)
        }
    }

    @Test("Deaths are forgotten ten minutes after the return, however long the node stayed away")
    func deathAfterLongAbsence() {
        var configuration = MembershipConfiguration()
        configuration.holdDown = configuration.maximumHoldDown
        let node = started(knowing: 3, configuration: configuration)
        for second in 1...3 { _ = node.receive(verdict(.dead, on: node), at: seconds(Double(second))) }
        _ = runAnswering(node, from: 3, to: 610)
        #expect(!node.membership.condition.isHeldDown)

        _ = node.receive(verdict(.dead, on: node), at: seconds(610))

        #expect(node.membership.condition.isHeldDown)
    }

    @Test(
        "Two sides of a partition that gave each other up come back each time, however often that is",
        arguments: [false, true])
    func repeatedPartition(hearsOfReturnFirst: Bool) {
        let node = started(knowing: 4)
        for round in 1...8 {
            let now = seconds(Double(10 * round))
            if hearsOfReturnFirst {
                let latest = round == 1 ? 0 : Double(10 * round - 8)
                _ = runAnswering(node, from: latest, to: Double(10 * round))
            }
            let other = member("c", 3, incarnation: UInt64(round))
            var dead = other
            dead.state = .dead
            _ = node.receive(
                MembershipMessage(sender: member("b", 2), content: .gossip, claims: [MemberClaim(dead)]),
                at: now)
            #expect(node.state(of: "c") == .dead)
            if hearsOfReturnFirst {
                // Nobody is to blame for being a little late, either.
                if let deadline = node.nextDeadline { _ = node.reachedDeadline(at: deadline + .seconds(1)) }
                let back = MemberClaim(member("c", 3, incarnation: UInt64(round) + 1))
                _ = node.receive(
                    MembershipMessage(sender: member("b", 2), content: .gossip, claims: [back]),
                    at: now + .seconds(2))
            }

            var own = node.membership.local
            own.state = .dead
            _ = node.receive(
                MembershipMessage(sender: other, content: .gossip, claims: [MemberClaim(own)]),
                at: now + .seconds(2))

            #expect(node.membership.local == member("a", 1, incarnation: UInt64(round)))
        }
        #expect(node.membership.statistics.holdDownCount == 0)
    }

    @Test(
        "A node that contradicts suspicions before it hears of its death stays away in the end, too"
    )
    func pausing() {
        let node = started(knowing: 3)
        for round in 0..<3 {
            let now = seconds(Double(10 * round))
            let (suspicion, death) = (verdict(.suspect, on: node), verdict(.dead, on: node))
            _ = node.receive(suspicion, at: now)
            #expect(!node.membership.condition.isHeldDown)
            _ = node.receive(death, at: now)
        }
        #expect(node.membership.condition.isHeldDown)
    }

    @Test("A node whose refutation overrides its death is told of that death, and stays away after the third")
    func unnoticedDeaths() {
        let node = started(knowing: 3)
        let observer = TestNode(member("b", 2))
        _ = observer.start(at: .zero)
        _ = observer.receive(MembershipMessage(sender: node.membership.local, content: .gossip), at: .zero)
        for round in 0..<3 {
            #expect(!node.membership.condition.isHeldDown)
            let now = seconds(Double(10 * round))
            let death = verdict(.dead, on: node).claims
            _ = observer.receive(
                MembershipMessage(sender: member("c", 3), content: .gossip, claims: death), at: now)
            _ = node.receive(verdict(.suspect, on: node), at: now)

            let refutation = MembershipMessage(sender: node.membership.local, content: .gossip)
            for (message, destination) in observer.receive(refutation, at: now).messages
            where destination == node.address {
                _ = node.receive(message, at: now)
            }
        }
        #expect(node.membership.condition.isHeldDown)
    }

    @Test("An old verdict that somebody repeats does not keep away a node that is answered")
    func replayedVerdict() {
        let node = started(knowing: 3)
        let old = verdict(.dead, on: node)
        _ = node.receive(old, at: seconds(1))
        for second in 2..<60 {
            _ = runAnswering(node, from: Double(second) - 1, to: Double(second))
            _ = node.receive(old, at: seconds(Double(second)))
        }
        #expect(node.membership.statistics.holdDownCount == 0)
    }

    @Test(
        "A host name that leads to a live member is looked up every half minute: it may lead to others, too")
    func namesOfMany() throws {
        let seed = try #require(NodeAddress("cache.internal:7000"))
        let node = TestNode(member("a", 1))
        _ = node.start(seeds: [seed], at: .zero)
        _ = node.found(seed, at: [address(2)], now: .zero)
        _ = node.receive(MembershipMessage(sender: member("b", 2), content: .pushPullReply), at: .zero)

        let effects = runAnswering(node, from: 0, to: 95)

        #expect(effects.count { $0 == .lookUp(seed) } == 3)
    }

    @Test("Who stays away does everything by itself when nobody else is left")
    func lastSurvivor() {
        let node = started(knowing: 3)
        _ = node.receive(verdict(.deaf, on: node), at: seconds(1))
        let isStandingBack = node.membership.isStandingBack
        #expect(isStandingBack)

        let early = node.run(until: seconds(30)).changes
        let changes = node.run(until: seconds(90)).changes

        #expect(early.isEmpty)
        #expect(changes.count { if case .died(_, .cutOff) = $0 { true } else { false } } == 3)
        #expect(node.membership.condition.isHeldDown)
        let isStillStandingBack = node.membership.isStandingBack
        #expect(!isStillStandingBack)
        node.membership.checkInvariants()
    }

    @Test("A claim that a member has contradicted more often than anybody can is not believed")
    func implausibleClaim() {
        let node = started(knowing: 2)
        for name in ["a", "b"] {
            let claim = MemberClaim(member(name, name == "a" ? 1 : 2, .dead, incarnation: 1 << 40))
            _ = node.receive(
                MembershipMessage(sender: member("c", 3), content: .gossip, claims: [claim]), at: seconds(1))
        }
        #expect(node.membership.local == member("a", 1))
        #expect(node.state(of: "b") == .alive)
        #expect(node.membership.statistics.implausibleClaimCount == 2)
    }

    @Test(
        "A member that contradicts the boldest claim that it can is believed when it answers, and by strangers"
    )
    func boldClaim() {
        let victim = started(knowing: 1)
        let claim = MemberClaim(member("a", 1, .suspect, incarnation: 1 << 20))
        _ = victim.receive(
            MembershipMessage(sender: member("b", 2), content: .gossip, claims: [claim]), at: seconds(1))
        let news = MembershipMessage(sender: victim.membership.local, content: .gossip)
        let (other, stranger) = (TestNode(member("c", 3)), TestNode(member("d", 4)))
        _ = other.receive(MembershipMessage(sender: member("a", 1), content: .gossip), at: .zero)

        _ = stranger.receive(news, at: seconds(1))
        let asked = other.receive(news, at: seconds(1))
        _ = other.hearAnswers(to: asked, from: victim.membership.local, at: seconds(1))

        #expect(victim.membership.local.incarnation == 1 << 20 + 1)
        for node in [other, stranger] {
            #expect(node.membership.members.contains(victim.membership.local))
        }
    }

    @Test("A node that did not hear the others stays away until its probes were answered for half a minute")
    func deaf() {
        let node = started(knowing: 3)

        let given = node.receive(verdict(.deaf, on: node), at: seconds(1))
        let early = runAnswering(node, from: 1, to: 30.9)
        let late = runAnswering(node, from: 31, to: 32)

        #expect(given.changes == [.died(member("a", 1, .dead), .deaf)])
        #expect(early.changes.isEmpty)
        #expect(late.changes == [.returned(member("a", 1, incarnation: 1))])
        #expect(!node.membership.condition.isHeldDown)
        #expect(node.membership.liveMemberCount == 4)
        node.membership.checkInvariants()

        // Who has not heard of the return says what was true before.
        let old = MemberClaim(member("a", 1, .dead))
        for _ in 0..<3 {
            _ = node.receive(
                MembershipMessage(sender: member("b", 2), content: .gossip, claims: [old]), at: seconds(32))
        }
        #expect(!node.membership.condition.isHeldDown)
    }

    @Test("A node that is not answered while it stays away does not come back")
    func stillUnwell() {
        let node = started(knowing: 3)
        _ = node.receive(verdict(.deaf, on: node), at: seconds(1))
        _ = runAnswering(node, from: 1, to: 25)

        _ = node.run(until: seconds(32))
        let changes = runAnswering(node, from: 32, to: 54).changes

        #expect(!changes.contains { if case .returned(let back) = $0 { back.id.name == "a" } else { false } })
        #expect(node.membership.condition.isHeldDown)
    }

    @Test("A node that stays away says so in its messages, and does not contradict suspicions")
    func silentWhileAway() throws {
        let node = started(knowing: 3)
        _ = node.receive(verdict(.deaf, on: node), at: seconds(1))

        _ = node.receive(verdict(.suspect, on: node, accuserCount: 2), at: seconds(2))
        let answer = node.receive(
            MembershipMessage(sender: member("b", 2), content: .ping(sequence: 1)), at: seconds(2))

        #expect(try #require(answer.messages.first).message.sender == member("a", 1, .dead))
    }

    @Test("A node that had to contradict six shared suspicions within half a minute accepts the seventh")
    func refutesTooOften() {
        let node = started(knowing: 3)
        for round in 1...7 {
            let now = Double(round) * 2
            _ = runAnswering(node, from: now - 2, to: now)
            _ = node.receive(verdict(.suspect, on: node, accuserCount: 2), at: seconds(now))
        }
        #expect(node.membership.local == member("a", 1, incarnation: 6))
        _ = node.receive(verdict(.dead, on: node), at: seconds(16))

        #expect(node.membership.condition.isHeldDown)
    }

    @Test("Two suspicions after one outage count once")
    func suspectedTwice() {
        let node = started(knowing: 3)
        for round in 1...6 {
            let now = Double(round) * 4
            for (start, end) in [(now - 3.5, now), (now, now + 0.5)] {
                _ = runAnswering(node, from: start, to: end)
                _ = node.receive(verdict(.suspect, on: node, accuserCount: 2), at: seconds(end))
            }
        }

        #expect(node.membership.local == member("a", 1, incarnation: 12))
    }

    @Test("A node that was held up knows why it is suspected, and contradicts each time")
    func pausesOften() {
        let node = started(knowing: 3)
        for round in 1...12 {
            let now = Double(round) * 2
            _ = runAnswering(node, from: now - 2, to: now - 1.4)
            // It first hears what came meanwhile, or first does what is overdue.
            if round.isMultiple(of: 2) { _ = node.reachedDeadline(at: seconds(now)) }
            _ = node.receive(verdict(.suspect, on: node, accuserCount: 2), at: seconds(now))
            #expect(node.membership.local == member("a", 1, incarnation: UInt64(round)))
        }
        #expect(!node.membership.condition.isHeldDown)
    }

    @Test("A node that contradicts and is not heard stays away")
    func mute() {
        let node = started(knowing: 3)
        let old = verdict(.dead, on: node)
        _ = node.receive(old, at: seconds(1))

        _ = node.receive(old, at: seconds(3.9))
        for _ in 0..<2 { _ = node.receive(old, at: seconds(4)) }
        #expect(!node.membership.condition.isHeldDown)
        _ = node.receive(old, at: seconds(5))

        #expect(node.membership.condition.isHeldDown)
    }

    @Test("A member that speaks after its death is told so at once, and is deaf only if it goes on as before")
    func insisting() {
        let node = started(knowing: 3)
        _ = node.receive(
            MembershipMessage(
                sender: member("c", 3), content: .gossip, claims: [MemberClaim(member("b", 2, .dead))]),
            at: seconds(1))

        let message = MembershipMessage(sender: member("b", 2), content: .gossip)
        let told = node.receive(message, at: seconds(2))
        _ = node.receive(message, at: seconds(3.99))
        _ = node.run(until: seconds(10))
        let isDeafEarly = node.state(of: "b") == .deaf
        _ = node.receive(message, at: seconds(10))

        #expect(told.messages.map(\.destination) == [address(2)])
        #expect(told.messages.first?.message.claims.first?.member == member("b", 2, .dead))
        #expect(!isDeafEarly)
        #expect(node.state(of: "b") == .deaf)
    }

    @Test("A member that reacts to being told is back, and not deaf")
    func reacting() {
        let node = started(knowing: 3)
        _ = node.receive(
            MembershipMessage(
                sender: member("c", 3), content: .gossip, claims: [MemberClaim(member("b", 2, .dead))]),
            at: seconds(1))
        _ = node.receive(MembershipMessage(sender: member("b", 2), content: .gossip), at: seconds(2))

        let back = node.receive(
            MembershipMessage(sender: member("b", 2, incarnation: 1), content: .gossip), at: seconds(2.1))
        _ = node.run(until: seconds(4))

        #expect(back.changes == [.returned(member("b", 2, incarnation: 1))])
        #expect(node.state(of: "b") != .deaf)
    }

    @Test(
        "A node that hears nobody gives the others up for itself only, and takes it back when it hears them")
    func cutOff() throws {
        let node = started(knowing: 5)
        let alone = node.run(until: seconds(120))

        let verdicts = alone.changes.filter { if case .died(_, .cutOff) = $0 { true } else { false } }
        #expect(verdicts.count >= 2)
        for message in alone.messages {
            #expect(!message.message.claims.contains { $0.member.state == .dead })
        }

        let back = node.receive(MembershipMessage(sender: member("b", 2), content: .gossip), at: seconds(120))

        let returned = back.changes.filter { if case .returned = $0 { true } else { false } }
        #expect(returned.count == verdicts.count)
        #expect(node.membership.liveMemberCount == 6)
        node.membership.checkInvariants()
    }

    @Test("Only who ran already when a node was cut off shows that others may run")
    func restartedAfterVerdict() {
        let node = started(knowing: 3)
        _ = node.run(until: seconds(120))
        let newcomers = [member("b", 2, epoch: 2), member("new", 3)]
        let later = (0..<10).flatMap { round in
            node.receive(
                MembershipMessage(sender: newcomers[round % 2], content: .gossip), at: seconds(120))
        }
        #expect(!later.changes.contains { if case .returned = $0 { true } else { false } })

        let back = node.receive(MembershipMessage(sender: member("d", 4), content: .gossip), at: seconds(121))

        #expect(back.changes == [.returned(member("d", 4))])
        #expect(node.state(of: "c") == .dead, "another member has its address")
        node.membership.checkInvariants()
    }

    @Test("Two nodes that gave each other up, and hear a newcomer first, have little to say to each other")
    func mutualVerdicts() {
        let nodes = [TestNode(member("a", 1)), TestNode(member("b", 2), seed: 2)]
        let known = (1...6).map { MemberClaim(member(String(UnicodeScalar(UInt8(0x60 + $0))), $0)) }
        for node in nodes {
            _ = node.start(at: .zero)
            _ = node.receive(
                MembershipMessage(
                    sender: known[5].member, content: .gossip,
                    claims: known.filter { $0.member.id != node.membership.local.id }), at: .zero)
            _ = node.run(until: seconds(120))
            _ = node.receive(MembershipMessage(sender: member("new", 9), content: .gossip), at: seconds(120))
        }

        var messages = [MembershipMessage(sender: nodes[0].membership.local, content: .gossip)]
        var count = 0
        while count < 100, !messages.isEmpty {
            count += messages.count
            let receiver = messages[0].sender.id.name == "a" ? nodes[1] : nodes[0]
            messages = messages.flatMap { receiver.receive($0, at: seconds(120)).messages.map(\.message) }
        }

        #expect(count < 8)
    }

    // MARK: Support

    private func started(
        knowing count: Int, configuration: MembershipConfiguration = .init()
    ) -> TestNode {
        let node = TestNode(member("a", 1), configuration: configuration)
        _ = node.start(at: .zero)
        for number in 2..<2 + count {
            let name = String(UnicodeScalar(UInt8(0x60 + number)))
            _ = node.receive(MembershipMessage(sender: member(name, number), content: .gossip), at: .zero)
        }
        return node
    }

    /// What others say of `node` as it is now.
    private func verdict(
        _ state: MemberState, on node: TestNode, accuserCount: UInt8 = 0
    ) -> MembershipMessage {
        var subject = node.membership.local
        subject.state = state
        return MembershipMessage(
            sender: member("b", 2), content: .gossip,
            claims: [MemberClaim(subject, accuserCount: accuserCount)])
    }

    /// Follows the deadlines of a node whose pings are all answered.
    private func runAnswering(_ node: TestNode, from start: Double, to end: Double) -> [MembershipEffect] {
        var all: [MembershipEffect] = []
        for _ in 0..<10_000 {
            guard let deadline = node.nextDeadline, deadline <= seconds(end) else { break }
            let now = max(deadline, seconds(start))
            let effects = node.reachedDeadline(at: now)
            all += effects
            for (message, destination) in effects.messages {
                guard case .ping(let sequence) = message.content,
                    let target = node.membership.members.first(where: { $0.address == destination })
                else { continue }
                all += node.receive(
                    MembershipMessage(
                        sender: member(
                            target.id.name, Int(destination.host.last?.wholeNumberValue ?? 0),
                            incarnation: target.incarnation + (target.state == .suspect ? 1 : 0)),
                        content: .acknowledgement(
                            sequence: sequence, view: node.membership.view, liveMemberCount: 4)), at: now)
            }
        }
        return all
    }
}
