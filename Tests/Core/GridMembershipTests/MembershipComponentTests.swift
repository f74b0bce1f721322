import GridDeterminism
import GridIdentity
import Testing

@testable import GridMembership

/// The context of the node `a`, which knows `others` at the places from 1 on.
private func makeContext(knowing others: Member...) -> MembershipContext {
    var context = MembershipContext(
        local: member("a", 1), configuration: .init(), random: SeededRandom(seed: 1))
    for other in others { _ = context.table.merge(MemberClaim(other), at: .zero) }
    return context
}

extension MembershipContext {
    fileprivate mutating func takeEffects() -> [MembershipEffect] {
        var effects = MembershipEffects()
        finish(into: &effects)
        checkInvariants()
        return effects.pending
    }

    fileprivate mutating func takeContents() -> [MembershipMessage.Content] {
        takeEffects().messages.map(\.message.content)
    }
}

@Suite("Gossip")
struct GossipTests {
    @Test("News is told after a quarter of the interval, and further news not before the interval is over")
    func pacing() {
        var gossip = Gossip(.init())

        gossip.insert(1, isSuspicion: false, at: seconds(1))
        let first = gossip.deadline
        gossip.endRound(hadListeners: false, at: first)
        let idle = gossip.deadline
        gossip.insert(2, isSuspicion: false, at: first)

        #expect([first, idle] == [seconds(1) + .milliseconds(50), .distantFuture])
        #expect(gossip.deadline == seconds(1) + .milliseconds(250))
    }

    @Test("Three different members that agree end all news but suspicions")
    func agreement() {
        let table = makeContext(knowing: member("b", 2), member("c", 3), member("d", 4, .suspect)).table
        var gossip = Gossip(.init())
        for place in 1...3 { gossip.insert(place, isSuspicion: place == 3, at: .zero) }

        let counts = [2, 2, 3, 4].map { number in
            gossip.heardAgreement(from: address(number), with: table)
            gossip.checkInvariants()
            return gossip.rumorCount
        }

        #expect(counts == [3, 3, 3, 1])
        #expect(gossip.hasRumor(about: 3))
    }
}

@Suite("Push-pull")
struct PushPullTests {
    @Test("The difference is asked for once in an interval")
    func interval() {
        var context = makeContext()
        var pushPull = PushPull()

        let counts = [0, 0.5, 1].map { time in
            context.now = seconds(time)
            pushPull.requestIfDue(from: address(2), &context)
            return context.takeContents().count
        }

        #expect(counts == [1, 0, 1])
    }

    @Test("The remainder is what the other one has not told")
    func remainder() {
        var context = makeContext(knowing: member("b", 2), member("c", 3))

        PushPull().tellRemainder(
            in: PartSet(partCount: 1, words: [1]), after: [MemberClaim(member("b", 2))], to: address(2),
            &context)

        let claims = context.takeEffects().messages.map(\.message.claims)
        #expect(claims == [[MemberClaim(member("c", 3))]])
    }
}

@Suite("Hearing")
struct HearingTests {
    @Test("A silence explains what goes wrong for a minute, except the one before the first contact")
    func silence() {
        var hearing = Hearing(probeInterval: .seconds(1))

        _ = hearing.heardSomebody(at: seconds(10))
        #expect(!hearing.wasInterrupted(at: seconds(10)))
        let silences = [12, 15].map { hearing.heardSomebody(at: seconds($0)) }

        #expect(silences == [nil, .seconds(3)])
        #expect([75, 76].map { hearing.wasInterrupted(at: seconds($0)) } == [true, false])
    }

    @Test(
        "Who was held up for long does not take a reunion for the end of a partition",
        arguments: [false, true])
    func reunion(isLong: Bool) {
        var hearing = Hearing(probeInterval: .seconds(1))

        hearing.stalled(isLong: isLong, at: seconds(1))
        hearing.reunited(at: seconds(2))

        #expect(hearing.isReunited(at: seconds(3)) == !isLong)
    }
}

@Suite("The prober")
struct ProberTests {
    private func probeFirstMember(_ context: inout MembershipContext) -> Prober {
        var prober = Prober()
        for place in 1..<context.table.count { prober.memberChanged(at: place, from: nil, &context) }
        for _ in 0..<2 { prober.probe(1, &context) }
        prober.checkInvariants(against: context.table)
        return prober
    }

    @Test("A probe fails after others were asked, who count as missed while they say nothing")
    func failure() {
        var context = makeContext(knowing: member("b", 2), member("c", 3), member("d", 4))
        var prober = probeFirstMember(&context)

        let missedCounts = (0..<2).map { _ in
            context.now = prober.deadline
            return prober.takeFailed(&context).map(\.missedCount)
        }

        #expect(missedCounts == [[], [2]])
        #expect(prober.isIdle)
    }

    @Test("A member is probed once at a time, and only its own answer ends that")
    func answer() throws {
        var context = makeContext(knowing: member("b", 2))
        var prober = probeFirstMember(&context)
        let contents = context.takeContents()
        guard contents.count == 1, case .ping(let sequence) = contents[0] else {
            Issue.record("\(contents) is not one ping")
            return
        }

        let ended = [member("b", 2, epoch: 2), member("b", 2)].map {
            prober.receivedAnswer(from: $0.id, at: 1, to: sequence, &context)
        }

        #expect(ended == [false, true])
    }
}

@Suite("Relayed probes")
struct RelayedProbesTests {
    @Test(
        "The requester hears of silence when its timeout expires, or when the connection is lost",
        arguments: [false, true])
    func silence(isLost: Bool) {
        var context = makeContext()
        var relays = RelayedProbes()
        relays.begin(
            member("b", 2).id, at: address(2), for: address(3), sequence: 7, nackTimeout: .seconds(1),
            &context)
        _ = context.takeEffects()

        if isLost { relays.lostConnection(to: member("b", 2).id, at: .zero) }
        #expect(relays.deadline == seconds(isLost ? 0 : 1))
        context.now = relays.deadline
        relays.expire(&context)

        let contents = context.takeContents()
        #expect(contents == [.negativeAcknowledgement(sequence: 7, wasRefused: false)])
        #expect(relays.deadline == .distantFuture)
        relays.checkInvariants()
    }
}

@Suite("Suspicions")
struct SuspicionsTests {
    @Test(
        "Among four members a death needs two accusers",
        arguments: [(0, Suspicions.Verdict.probe), (1, .probe), (2, .declareDead(.silent))])
    func verdict(accuserCount: Int, expected: Suspicions.Verdict) {
        var context = makeContext(knowing: member("b", 2, .suspect), member("c", 3), member("d", 4))
        var (suspicions, accusers) = (Suspicions(), AccuserSet())
        for place in [0, 2].prefix(accuserCount) { accusers.insert(place) }
        suspicions.memberChanged(at: 1, context)
        suspicions.confirm(1, by: accusers, context)

        context.now = seconds(60)
        _ = context.hearing.heardSomebody(at: context.now)
        let verdict = suspicions.pursue(1, by: LocalStanding(.init()), &context)

        #expect(verdict == expected)
        suspicions.checkInvariants(against: context.table)
    }

    @Test("A blind verdict is taken back only for a process that was known before it")
    func blindVerdict() {
        var context = makeContext(knowing: member("b", 2))
        var suspicions = Suspicions()
        context.now = seconds(10)
        _ = context.table.merge(MemberClaim(member("b", 2, .dead)), at: seconds(10))
        suspicions.gaveUpBlindly(1, &context)

        let table = context.table
        let places = [11, 9].map { suspicions.takeBlindVerdicts(after: seconds($0), in: table) }

        #expect(places == [[], [1]])
    }
}

@Suite("The standing of the node itself")
struct LocalStandingTests {
    @Test(
        "A node contradicts a first death, and stays away when it is found deaf",
        arguments: [MemberState.dead, .deaf])
    func death(state: MemberState) {
        var context = makeContext(knowing: member("b", 2))
        var standing = LocalStanding(.init())

        standing.defend(against: MemberClaim(member("a", 1, state)), from: .rumor, isBehind: false, &context)

        let local = context.local
        #expect(local == (state == .dead ? member("a", 1, incarnation: 1) : member("a", 1, .dead)))
        #expect(standing.deadline == (state == .dead ? .distantFuture : seconds(30)))
        standing.checkInvariants(against: local)
    }

    @Test("A successor is reported once")
    func successor() {
        var context = makeContext()
        var standing = LocalStanding(.init())
        let later = member("a", 2, epoch: 2)

        for _ in 0..<2 {
            standing.defend(against: MemberClaim(later), from: .subject, isBehind: false, &context)
        }

        let changes = context.takeEffects().changes
        #expect(changes == [.replaced(later, previous: member("a", 1).id)])
        #expect(standing.successor == later.id)
    }
}

@Suite("The screening of claims")
struct ClaimScreenTests {
    @Test(
        "A claim is ruled on by what it says and who says it",
        arguments: [
            (member("a", 1, .suspect), ClaimSource.rumor, ClaimScreen.Ruling.defend),
            (member("b", 2, incarnation: 1 << 30), .rumor, .probe(1)),
            (member("b", 2, .dead), .list, .merge(MemberClaim(member("b", 2, .suspect)), known: 1)),
            (member("c", 1, epoch: 2), .subject, .ignore),
            (member("c", 2, epoch: 2), .rumor, .probe(1)),
            (member("c", 2), .resident, .merge(MemberClaim(member("c", 2)), known: nil, displacing: 1)),
        ])
    func ruling(claimed: Member, source: ClaimSource, expected: ClaimScreen.Ruling) {
        var context = makeContext(knowing: member("b", 2))
        var screen = ClaimScreen()

        let ruling = screen.rule(on: MemberClaim(claimed), from: source, &context)

        #expect(ruling == expected)
        screen.checkInvariants()
    }

    @Test("A dead member that speaks is told, given time, and then found deaf")
    func insistence() {
        var context = makeContext(knowing: member("b", 2, .dead))
        var screen = ClaimScreen()

        let findings = [0, 1, 2].map { time in
            context.now = seconds(time)
            return screen.check(speaker: member("b", 2), at: 1, &context)
        }

        #expect(findings == [.unaware, .told, .deaf])
    }
}

@Suite("The contact with seeds")
struct SeedContactTests {
    @Test("Each seed but the node itself is asked once in an attempt, until one answers")
    func joining() {
        var context = makeContext()
        var (seeds, pushPull) = (SeedContact(.init()), PushPull())
        seeds.start(at: [1, 2, 2, 3].map(address), &context)

        seeds.askIfDue(&pushPull, &context)
        #expect(!seeds.isJoined)
        seeds.receivedAnswer()

        let asked = context.takeEffects().messages.map(\.destination)
        #expect(asked == [address(2), address(3)])
        #expect(seeds.isJoined && seeds.deadline == .distantFuture)
        seeds.checkInvariants()
    }

    @Test("The address of a forgotten member is contacted if it died, and not if it left")
    func forgotten() {
        var context = makeContext()
        var seeds = SeedContact(.init())
        seeds.start(at: [], &context)
        for former in [member("b", 2, .dead), member("c", 3, .left)] {
            seeds.forgot(former, in: context.table)
        }

        seeds.reconnectSoon(&context)
        context.now = seeds.nextReconnectAt
        seeds.reconnectIfDue(&context)

        let asked = context.takeEffects().messages.map(\.destination)
        #expect(asked == [address(2)])
    }
}
