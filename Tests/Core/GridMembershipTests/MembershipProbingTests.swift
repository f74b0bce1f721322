import GridDeterminism
import GridIdentity
import GridMembership
import Testing

@Suite("Probing")
struct MembershipProbingTests {
    @Test(
        "A probe ends when everybody who was asked for help says that the target is silent, however many those are"
    )
    func manyHelpers() {
        var probe = Probe(
            of: member("b", 2).id, at: 1, sequence: 1, now: .zero, directTimeout: .milliseconds(100),
            wholeTimeout: .seconds(1))
        #expect(probe.reachedDeadline(at: seconds(0.1)) == .askOthers)
        probe.asked(8)

        for helper in 2..<10 {
            #expect(probe.reachedDeadline(at: seconds(0.15)) == .none)
            // An answer may come twice.
            for _ in 0..<2 { probe.heardOfSilence(from: helper, wasRefused: false, at: seconds(0.15)) }
        }

        #expect(probe.silentCount == 8)
        #expect(probe.reachedDeadline(at: seconds(0.15)) == .fail)
    }

    @Test("A ping is acknowledged with the present identity, whomever it was meant for")
    func answersPing() throws {
        let node = TestNode(member("a", 1, epoch: 5))

        let effects = node.receive(
            MembershipMessage(sender: member("b", 2), content: .ping(sequence: 77)), at: .zero)

        let answer = try #require(effects.messages.first)
        #expect(answer.destination == address(2))
        guard case .acknowledgement(77, let view, 2) = answer.message.content else {
            Issue.record("\(answer.message.content) instead of an answer")
            return
        }
        #expect(view.high == node.membership.viewHash)
        #expect(answer.message.sender == member("a", 1, epoch: 5))
        #expect(effects.changes == [.joined(member("b", 2))])
    }

    @Test("Each silent member is pinged once, also if there are more of them than concurrent probes")
    func manySilentMembers() {
        let node = started()
        let others = (2...80).map { member("n\($0)", $0) }
        for other in others {
            _ = node.receive(MembershipMessage(sender: other, content: .gossip), at: .zero)
        }

        let first = node.silentMembers(among: others, since: seconds(1), at: seconds(2))
        for other in others.dropLast() {
            _ = node.hearAnswers(to: first.effects, from: other, at: seconds(2))
        }
        let second = node.silentMembers(among: others, since: seconds(1), at: seconds(3))

        #expect(first.silent == others.map(\.id))
        #expect(
            first.effects.messages.filter(\.message.content.isPing).map(\.destination)
                == others.map(\.address))
        #expect(second.silent == [member("n80", 80).id])
    }

    @Test("A member that does not answer is asked through others after half a second and suspected after one")
    func indirectProbe() throws {
        let node = started(knowing: "b", "c", "d", "e", "f")
        let probe = try firstPing(of: node)

        let quiet = node.run(until: probe.time + .milliseconds(499))
        let requests = node.reachedDeadline(at: probe.time + .milliseconds(500)).messages
        let early = node.run(until: probe.time + .milliseconds(999)).changes
        let late = node.run(until: probe.time + .milliseconds(1_000)).changes

        #expect(quiet.messages.allSatisfy { $0.message.content == .gossip })
        let asked = requests.filter { $0.message.content == expectedRequest(probe) }
        #expect(Set(asked.map(\.destination)).count == 3)
        #expect(!asked.contains { $0.destination == probe.address })
        #expect(requests.filter(\.message.content.isPing).map(\.destination) == [probe.address])
        #expect(early.isEmpty)
        #expect(late == [.suspected(suspect(probe.target), .silent)])
    }

    @Test("An answer ends the probe, directly or through another member", arguments: [false, true])
    func answeredProbe(isRelayed: Bool) throws {
        let node = started(knowing: "b", "c")
        let probe = try firstPing(of: node)
        let answerTime = probe.time + .milliseconds(isRelayed ? 900 : 100)
        _ = node.run(until: answerTime)

        let sender = isRelayed ? (probe.target.name == "b" ? "c" : "b") : probe.target.name
        _ = node.receive(
            MembershipMessage(
                sender: member(sender, number(sender)),
                content: isRelayed
                    ? .relayedAcknowledgement(sequence: probe.sequence) : .acknowledgement(probe.sequence)),
            at: answerTime)

        let later = node.run(until: probe.time + .milliseconds(1_000)).changes
        #expect(later.isEmpty)
        #expect(node.membership.statistics.failedProbeCount == 0)
    }

    @Test("An answer from another node at the same address, or to another probe, does not end the probe")
    func wrongAnswer() throws {
        let node = started(knowing: "b", "c")
        let probe = try firstPing(of: node)
        let target = probe.target.name

        for (name, sequence) in [("stranger", probe.sequence), (target, probe.sequence &+ 1)] {
            _ = node.receive(
                MembershipMessage(
                    sender: member(name, name == target ? number(target) : 50),
                    content: .acknowledgement(sequence)), at: probe.time)
        }
        _ = node.run(until: probe.time + .milliseconds(1_000))

        #expect(node.state(of: target) == .suspect)
    }

    @Test("A member that usually answers fast is suspected sooner when it does not")
    func adaptiveTimeout() throws {
        let node = started(knowing: "b", "c", "d", "e")
        for _ in 0..<8 {
            let probe = try firstPing(of: node)
            answer(probe, by: node, after: .milliseconds(2))
        }

        let probe = try firstPing(of: node)
        let early = node.run(until: probe.time + .milliseconds(299)).changes
        let late = node.run(until: probe.time + .milliseconds(300)).changes

        #expect(early.isEmpty)
        #expect(late == [.suspected(suspect(probe.target), .silent)])
    }

    @Test("When none of those who were asked reaches the target, waiting is over, and all of them accuse it")
    func silence() throws {
        let node = started(knowing: "b", "c", "d", "e")
        let probe = try firstPing(of: node)
        let requests = node.run(until: probe.time + .milliseconds(500)).messages
            .filter { $0.message.content == expectedRequest(probe) }
        let end = probe.time + .milliseconds(600)

        for (_, helper) in requests {
            let name = try #require(["b", "c", "d", "e"].first { address(number($0)) == helper })
            _ = node.receive(
                MembershipMessage(
                    sender: member(name, number(name)),
                    content: .negativeAcknowledgement(sequence: probe.sequence, wasRefused: false)), at: end)
        }
        let suspected = node.reachedDeadline(at: end).changes
        #expect(node.membership.condition.healthScore == 0)
        _ = node.receive(gossip("z"), at: end + .milliseconds(1_499))
        let early = node.run(until: end + .milliseconds(1_499)).changes
        let died = node.reachedDeadline(at: end + .milliseconds(1_500)).changes

        #expect(suspected == [.suspected(suspect(probe.target), .silent)])
        #expect(!early.contains { if case .died = $0 { true } else { false } })
        #expect(died.contains(.died(member(probe.target.name, number(probe.target.name), .dead), .silent)))
    }

    @Test("A node whose helpers do not even say that the target is silent finds itself unwell and slows down")
    func missedNegativeAnswers() throws {
        let node = started(knowing: "b", "c", "d", "e")
        let first = try firstPing(of: node)
        _ = node.run(until: first.time + .milliseconds(1_000))

        #expect(node.membership.condition.healthScore == 3)
        // The next probe has begun, so this is the one after it.
        let third = try firstPing(of: node)

        #expect(third.time.elapsed(since: first.time) == .seconds(1 + 4))
    }

    @Test("A member that nobody else accuses is asked again, and lives")
    func loneAccuser() throws {
        let node = started(knowing: "b", "c", "d", "e")
        let probe = try firstPing(of: node)
        var all: [MembershipEffect] = []

        // The others go on speaking and reach everybody, so this node alone has a problem with the target.
        for step in 0..<300 {
            let now = probe.time + .milliseconds(100 * step)
            all += node.run(until: now)
            let name = ["b", "c", "d", "e"].filter { $0 != probe.target.name }[step % 3]
            all += node.receive(gossip(name), at: now)
        }

        let pings = all.messages.filter { $0.message.content.isPing && $0.destination == probe.address }
            .dropFirst()
        #expect(pings.count > 50)
        #expect(
            pings.allSatisfy { $0.message.claims.first?.member == suspect(probe.target) }, "it is not told")
        #expect(node.state(of: probe.target.name) == .suspect)
    }

    @Test(
        "What others found earlier does not shorten the time of a member that this node finds silent itself")
    func ownFinding() throws {
        let node = started(knowing: "b", "c", "d", "e")
        let probe = try firstPing(of: node)
        let claim = MemberClaim(suspect(probe.target), accuserCount: 4)
        let speaker = probe.target.name == "b" ? member("c", 3) : member("b", 2)
        _ = node.receive(
            MembershipMessage(sender: speaker, content: .gossip, claims: [claim]), at: probe.time)
        // The target has refuted, and this node has missed it. Later its own probe fails, and its helpers' as well.
        let helpers = try askedHelpers(of: node, after: probe)
        for (sequence, name) in helpers {
            _ = node.receive(
                MembershipMessage(
                    sender: member(name, number(name)),
                    content: .negativeAcknowledgement(sequence: sequence, wasRefused: false)),
                at: probe.time + .milliseconds(900))
        }
        let found = probe.time + .milliseconds(900)
        let accusations = node.run(until: found + .milliseconds(1_450)).changes
        let verdict = node.run(until: found + .milliseconds(1_700)).changes

        #expect(!accusations.contains { if case .died = $0 { true } else { false } })
        #expect(verdict.contains(.died(member(probe.target.name, number(probe.target.name), .dead), .silent)))
    }

    @Test("A member that has contradicted a suspicion is not suspected for what it was asked before")
    func contradiction() throws {
        let node = started(knowing: "b", "c", "d", "e")
        let probe = try firstPing(of: node)
        let speaker = probe.target.name == "b" ? member("c", 3) : member("b", 2)
        for claim in [
            MemberClaim(suspect(probe.target), accuserCount: 2),
            MemberClaim(member(probe.target.name, number(probe.target.name), incarnation: 1)),
        ] {
            _ = node.receive(
                MembershipMessage(sender: speaker, content: .gossip, claims: [claim]), at: probe.time)
        }

        let changes = node.run(until: probe.time + .milliseconds(1_050)).changes

        #expect(!changes.contains { $0.member.id == probe.target })
    }

    /// Whom the node asks for help with a probe, and under which number.
    private func askedHelpers(of node: TestNode, after probe: SeenPing) throws -> [(UInt32, String)] {
        node.run(until: probe.time + .milliseconds(600)).messages.compactMap { message, destination in
            guard case .pingRequest(let sequence, _, _, _) = message.content,
                let name = names.first(where: { address(number($0)) == destination })
            else { return nil }
            return (sequence, name)
        }
    }

    @Test("A request to probe is carried out and the answer passed on under the requester's number")
    func relay() throws {
        let node = TestNode(member("a", 1))
        let ping = try #require(requestRelay(from: node).messages.first)
        guard case .ping(let sequence) = ping.message.content else {
            Issue.record("\(ping.message.content) instead of a ping")
            return
        }

        let answer = MembershipMessage(
            sender: member("c", 3, incarnation: 4), content: .acknowledgement(sequence))
        let relayed = node.receive(answer, at: seconds(0.3)).messages.filter { $0.destination == address(2) }
        let repeated = node.receive(answer, at: seconds(0.3)).messages

        #expect(ping.destination == address(3))
        #expect(relayed.map(\.message.content) == [.relayedAcknowledgement(sequence: 9)])
        #expect(relayed.first?.message.claims.first?.member == member("c", 3, incarnation: 4))
        #expect(!repeated.contains { $0.destination == address(2) })
    }

    @Test(
        "Whoever asked is told when the target does not answer this node either; a late answer is of no use")
    func silentRelay() throws {
        let node = TestNode(member("a", 1))
        guard case .ping(let sequence) = requestRelay(from: node).messages.first?.message.content else {
            Issue.record("no ping")
            return
        }

        let early = node.run(until: seconds(0.374)).messages.filter { $0.message.content != .gossip }
        let silence = node.run(until: seconds(0.375)).messages.filter { $0.message.content != .gossip }
        let late = node.receive(
            MembershipMessage(sender: member("c", 3), content: .acknowledgement(sequence)), at: seconds(1))

        #expect(early.isEmpty)
        #expect(
            silence.map(\.message.content) == [.negativeAcknowledgement(sequence: 9, wasRefused: false)])
        #expect(silence.map(\.destination) == [address(2)])
        #expect(!late.messages.contains { $0.destination == address(2) })
    }

    @Test("Requests to probe beyond the limit are refused and counted")
    func boundedRelays() {
        let node = TestNode(member("a", 1))
        for sequence in 0..<300 { _ = requestRelay(from: node, sequence: UInt32(sequence)) }

        #expect(node.membership.statistics.refusedRelayCount == 44)
        node.membership.checkInvariants()
    }

    @Test("Whoever talks to a suspected or dead member tells it so, long after that was news")
    func tellsSuspect() throws {
        for state in [MemberState.suspect, .dead] {
            let node = TestNode(member("a", 1))
            let claims = [MemberClaim(member("b", 2, state, incarnation: 3))]
            _ = node.receive(
                MembershipMessage(
                    sender: member("x", 99), content: .gossip, claims: [MemberClaim(member("b", 2))]),
                at: .zero)
            _ = node.receive(
                MembershipMessage(sender: member("x", 99), content: .gossip, claims: claims), at: .zero)
            _ = node.run(until: seconds(4))

            let effects = node.receive(
                MembershipMessage(sender: member("b", 2), content: .ping(sequence: 1)), at: seconds(4))

            let answer = try #require(effects.messages.first)
            #expect(answer.message.claims.map(\.member) == [member("b", 2, state, incarnation: 3)])
        }
    }

    @Test("Early and repeated calls at a deadline do nothing more")
    func deadlines() throws {
        let node = started(knowing: "b", "c")
        let probe = try firstPing(of: node)
        let deadline = try #require(node.nextDeadline)

        #expect(node.reachedDeadline(at: probe.time).isEmpty)
        #expect(node.reachedDeadline(at: probe.time).isEmpty)
        #expect(node.nextDeadline == deadline)
    }

    @Test("A node that was held up gives everybody the time that it missed")
    func stall() throws {
        let node = started(knowing: "b", "c")
        let probe = try firstPing(of: node)

        let late = node.reachedDeadline(at: probe.time + .seconds(20))
        let soon = node.run(until: probe.time + .seconds(20) + .milliseconds(499)).changes

        #expect(late.changes.isEmpty && soon.isEmpty)
        #expect(node.membership.statistics.stallCount == 1)
        #expect(node.state(of: probe.target.name) == .alive)
    }

    @Test("An answered probe leaves nothing to wake up for but the next one")
    func quietTimers() throws {
        let node = started(knowing: "b", "c")
        for _ in 0..<20 { answer(try firstPing(of: node), by: node, after: .milliseconds(1)) }
        let probe = try firstPing(of: node)

        answer(probe, by: node, after: .milliseconds(1))

        #expect(node.nextDeadline == probe.time + .seconds(1))
    }
}

// MARK: Connections that are refused

extension MembershipProbingTests {
    @Test("A broken connection makes a member be probed now, and changes nothing else")
    func hint() throws {
        let node = started(knowing: "b", "c")
        _ = node.receive(gossip("b"), at: .zero)

        let effects = node.hintUnreachable(address(2), at: .zero)
        let repeated = node.hintUnreachable(address(2), at: .zero)
        let stranger = node.hintUnreachable(address(50), at: .zero)

        let ping = try #require(effects.messages.first)
        #expect(ping.message.content.isPing && ping.destination == address(2))
        #expect(effects.changes.isEmpty && node.state(of: "b") == .alive)
        #expect(repeated.isEmpty && stranger.isEmpty)
    }

    @Test("A connection that timed out is no refusal: the member may have started a moment ago")
    func timedOutConnection() {
        let node = started(knowing: "b", "c", "d", "e")
        _ = node.run(until: seconds(2))

        for _ in 0..<2 { _ = node.hintUnreachable(address(2), wasRefused: false, at: seconds(2)) }
        let changes = node.run(until: seconds(4)).changes

        #expect(changes.contains(.suspected(member("b", 2, .suspect), .silent)))
        #expect(!changes.contains { if case .died = $0 { true } else { false } })
    }

    @Test("A member whose machine refuses three members dies within a quarter of a second")
    func refusedByAll() throws {
        let node = started(knowing: "b", "c", "d", "e")
        // Nobody has been suspected yet, so anybody may be asked.
        let now = seconds(0.1)
        _ = node.run(until: now)
        _ = node.hintUnreachable(address(2), at: now)
        _ = node.hintUnreachable(address(2), at: now)
        let requests = node.reachedDeadline(at: now).messages.compactMap {
            message, destination -> (UInt32, Int)? in
            guard case .pingRequest(let sequence, _, _, _) = message.content else { return nil }
            return (sequence, Int(destination.host.last?.wholeNumberValue ?? 0))
        }
        #expect(requests.count == 3)

        for (sequence, helper) in requests {
            let name = try #require(["b", "c", "d", "e"].first { number($0) == helper })
            _ = node.receive(
                MembershipMessage(
                    sender: member(name, helper),
                    content: .negativeAcknowledgement(sequence: sequence, wasRefused: true)), at: now)
        }
        let suspected = node.reachedDeadline(at: now).changes
        let early = node.run(until: now + .milliseconds(199)).changes
        let died = node.run(until: now + .milliseconds(200)).changes

        #expect(suspected == [.suspected(member("b", 2, .suspect), .refused)])
        #expect(early.isEmpty)
        #expect(died == [.died(member("b", 2, .dead), .refused)])
    }
}

// MARK: Support

private struct SeenPing {
    let time: Instant
    let target: NodeID
    let address: NodeAddress
    let sequence: UInt32
}

private struct NoPing: Error {}

private let names = ["b", "c", "d", "e", "f"]

private func number(_ name: String) -> Int { Int(name.utf8.first ?? 0) - 0x60 }

private func gossip(_ name: String) -> MembershipMessage {
    MembershipMessage(sender: member(name, number(name)), content: .gossip)
}

private func suspect(_ target: NodeID) -> Member { member(target.name, number(target.name), .suspect) }

private func started(knowing names: String...) -> TestNode {
    let node = TestNode(member("a", 1))
    _ = node.start(at: .zero)
    for name in names { _ = node.receive(gossip(name), at: .zero) }
    return node
}

/// Follows the deadlines of a node to the next ping that begins a probe.
private func firstPing(of node: TestNode) throws -> SeenPing {
    let count = node.membership.statistics.probeCount
    for _ in 0..<100 {
        let deadline = try #require(node.nextDeadline)
        for (message, destination) in node.reachedDeadline(at: deadline).messages {
            guard case .ping(let sequence) = message.content, node.membership.statistics.probeCount > count,
                let name = names.first(where: { address(number($0)) == destination })
            else { continue }
            return SeenPing(
                time: deadline, target: NodeID(name: name, epoch: 1), address: destination, sequence: sequence
            )
        }
    }
    throw NoPing()
}

private func answer(_ probe: SeenPing, by node: TestNode, after delay: Duration) {
    _ = node.run(until: probe.time + delay)
    _ = node.receive(
        MembershipMessage(
            sender: member(probe.target.name, number(probe.target.name)),
            content: .acknowledgement(
                sequence: probe.sequence, view: node.membership.view, liveMemberCount: 1)),
        at: probe.time + delay)
}

/// "b" asks `node` to ping "c".
private func requestRelay(from node: TestNode, sequence: UInt32 = 9) -> [MembershipEffect] {
    node.receive(
        MembershipMessage(
            sender: member("b", 2),
            content: .pingRequest(
                sequence: sequence, target: NodeID(name: "c", epoch: 1), address: address(3),
                nackTimeout: .milliseconds(375))), at: .zero)
}

private func expectedRequest(_ probe: SeenPing) -> MembershipMessage.Content {
    .pingRequest(
        sequence: probe.sequence, target: probe.target, address: probe.address,
        nackTimeout: .milliseconds(375))
}
