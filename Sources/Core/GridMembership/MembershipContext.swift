import GridDeterminism
import GridIdentity

/// What the components of a ``Membership`` share: the view, the time of the current call, and the buffer for outgoing effects.
///
/// No component knows another one's state. Each gets the context for one operation, and returns what concerns the others.
struct MembershipContext: ~Copyable {
    let configuration: MembershipConfiguration
    var now = Instant.zero
    var table: MemberTable
    var gossip: Gossip
    var hearing: Hearing
    var health = LocalHealth()
    var random: SeededRandom
    var statistics = MembershipStatistics()

    /// The effects of the current call.
    private var effects = MembershipEffects()
    private var nextSequence: UInt32
    /// This node's encoded member record, which is sent with every message.
    private var introduction: [UInt8]

    init(local: Member, configuration: MembershipConfiguration, random: SeededRandom) {
        self.configuration = configuration
        self.random = random
        table = MemberTable(
            local: local, capacity: configuration.maximumMemberCount,
            retention: configuration.deadMemberRetention)
        gossip = Gossip(configuration)
        hearing = Hearing(probeInterval: configuration.probeInterval)
        introduction = local.encodedAsSender
        nextSequence = UInt32(truncatingIfNeeded: self.random.next())
    }

    /// This node's own member record.
    var local: Member {
        _read { yield table[MemberTable.localPlace].member }
        set {
            table.setLocal(newValue)
            introduction = newValue.encodedAsSender
        }
    }

    var isLeaving: Bool { local.state == .left }

    /// Queues the current state of the member at `place` for gossip.
    mutating func spread(_ place: Int) {
        gossip.insert(place, isSuspicion: table[place].member.state == .suspect, at: now)
    }

    /// A number that no other probe in flight has.
    mutating func takeSequence() -> UInt32 {
        defer { nextSequence &+= 1 }
        return nextSequence
    }

    mutating func emit(_ effect: MembershipEffect) { effects.append(effect) }

    /// Hands the effects of a call to its caller.
    mutating func finish(into target: inout MembershipEffects) { effects.drain { target.append($0) } }

    // MARK: Sending

    /// Runs a gossip round: sends a message to each of these members while updates remain.
    mutating func spreadRumors(to places: [Int]) {
        for place in places where gossip.rumorCount > 0 { send(.gossip, toMemberAt: place) }
        gossip.endRound(hadListeners: !places.isEmpty, at: now)
    }

    /// Sends a message to the member at `place`, piggybacking as many updates as fit.
    mutating func send(_ content: MembershipMessage.Content, toMemberAt place: Int) {
        send(content, to: table[place].member.address, about: place)
    }

    /// Sends a message, piggybacking as many updates as fit.
    ///
    /// If the member at `subject`, usually the receiver, is not alive in this node's view, the claim about it goes first. A member
    /// thus learns of a suspicion from any node that contacts it, in time to refute. The claim also goes first if `isOutdated`,
    /// which means that the receiver's own record is out of date.
    ///
    /// Source: Dadgar, Phillips, Currey, "Lifeguard" (2018), section IV-C, "buddy system".
    mutating func send(
        _ content: MembershipMessage.Content, to address: NodeAddress, about subject: Int? = nil,
        isOutdated: Bool = false
    ) {
        let first = subject.flatMap { isOutdated || mustBeTold($0, with: content) ? $0 : nil }
        let byteLimit = claimsByteLimit(within: configuration.maximumMessageByteCount)
        let claims = gossip.takeClaims(beginningWith: first, from: table, byteLimit: byteLimit, at: now)
        send(content, claims, to: address)
    }

    /// Sends a message with exactly these claims, without piggybacked updates.
    mutating func send(_ content: MembershipMessage.Content, _ claims: ClaimsWriter, to address: NodeAddress)
    {
        let payload = MembershipMessage.encoded(sender: introduction, content, claims)
        statistics.sentMessageCount += 1
        statistics.sentByteCount += UInt64(payload.count)
        emit(.send(payload, to: address))
    }

    /// Tells a member that has returned in which incarnation it was dead, so that its ``HoldDown`` counts that death.
    ///
    /// The member may not know: if the suspicion reaches it first after an outage, its refutation overrides the death too.
    mutating func report(death: Member, to address: NodeAddress) {
        guard configuration.isLifeguardEnabled else { return }
        var claims = ClaimsWriter()
        _ = claims.append(MemberClaim(death), byteLimit: configuration.maximumMessageByteCount)
        send(.gossip, claims, to: address)
    }

    /// How many bytes claims may take in a message of about `byteCount`; contents have up to 300 bytes.
    func claimsByteLimit(within byteCount: Int) -> Int { byteCount - introduction.count - 64 }

    private func mustBeTold(_ subject: Int, with content: MembershipMessage.Content) -> Bool {
        if case .relayedAcknowledgement = content { return true }
        guard subject != MemberTable.localPlace, !table[subject].isGivenUpBlindly else { return false }
        switch table[subject].member.state {
        case .alive: return false
        case .suspect: return configuration.isLifeguardEnabled && !hearing.isCutOff(at: now)
        case .dead, .deaf, .left: return true
        }
    }

    func checkInvariants() {
        table.checkInvariants()
        gossip.checkInvariants()
        precondition(effects.pending.isEmpty, "\(effects.pending) did not reach the caller")
    }
}
