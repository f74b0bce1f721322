package import GridDeterminism
package import GridLink
package import GridMembership
package import GridNode
package import GridReplication
import GridStore

/// A cluster without a scenario: code outside of it makes the requests and the faults, and says how time passes.
///
/// Time stands still between two calls. All of them see the cluster between two events, never within one.
extension SimulatedCluster {
    /// Starts all members, and begins to check their invariants.
    package func startMembers() {
        for member in members { queue.schedule(.start(member: member.index), at: now) }
        scheduleInspection()
        advance(by: .zero)
    }

    private func scheduleInspection() {
        let inspection = ClusterEvent.step { [unowned self] in
            invariants.inspect(self)
            sweepFilledStores()
            scheduleInspection()
        }
        queue.schedule(inspection, at: now + .seconds(1))
    }

    // MARK: Time

    /// Lives on for `duration`.
    package func advance(by duration: Duration) {
        live(until: now + duration) { false }
    }

    /// Lives on until `isDone` holds between two events, or until `end`; returns whether it holds.
    @discardableResult
    package func live(until end: Instant, orUntil isDone: () -> Bool) -> Bool {
        while !isDone() {
            guard handleNextEvent(notAfter: end) else {
                now = max(now, end)
                return isDone()
            }
        }
        return true
    }

    // MARK: Members

    /// A process that runs: what may be known of it outside of the simulation.
    package struct Process: Sendable {
        /// Which of the member's lives it is, from 1.
        package let life: Int
        package let identity: LinkIdentity
        package let replica: Replica
    }

    /// The running process of a member, or `nil` when none runs.
    package func process(of member: Int) -> Process? {
        members[member].life.map { Process(life: $0.number, identity: $0.identity, replica: $0.replica) }
    }

    /// Until when the process of a member is suspended, if it is.
    package func pauseEnd(of member: Int) -> Instant? {
        members[member].isPaused(at: now) ? members[member].pausedUntil : nil
    }

    /// What the wall clock of a member says, once its process runs.
    ///
    /// Whoever calls it is a thread of that process, and stands still as long as the process does.
    package func moment(of member: Int) -> Moment {
        waitOutPause(of: member)
        return members[member].moment(at: now)
    }

    package func waitOutPause(of member: Int) {
        // Another pause may begin before this one ends.
        while let end = pauseEnd(of: member) { live(until: end) { false } }
    }

    /// The given life of a member, if it is not over.
    package func life(_ number: Int, of member: Int) -> MemberLife? {
        members[member].life.flatMap { $0.number == number ? $0 : nil }
    }

    /// The given life of a member, which somebody makes a request to; that it is over becomes part of the account.
    func askedLife(_ number: Int, of member: Int) -> MemberLife? {
        if let life = life(number, of: member) { return life }
        note("a request went to \(members[member].name), whose process has exited", .other, by: member)
        return nil
    }

    /// How a process sees the cluster.
    package struct View: Sendable {
        /// Everybody who is known, in the order of their identities.
        package let members: [Member]
        package let isReady: Bool
        /// A fingerprint of the live members.
        package let hash: UInt64
        package let statistics: MembershipStatistics
        package let condition: MembershipCondition
    }

    /// Has `observer` called with every change that this life of a member sees from now on; it must not use the simulation.
    package func observeMembers(
        ofLife number: Int, of member: Int, _ observer: @escaping @Sendable (MemberChange) -> Void
    ) {
        life(number, of: member)?.memberObservers.append(observer)
    }

    package func publish(_ message: ChannelMessage, life number: Int, of member: Int) {
        guard let life = askedLife(number, of: member) else { return }
        publish(message, at: life)
    }

    package func publish(_ message: ChannelMessage, at life: MemberLife) {
        _ = life.replica.publications.append(message, for: .everybody, isPaced: false)
        drivePlane(0, of: life) { $0.takePublications(at: $1, into: &$2) }
    }

    /// How the given life of a member sees the cluster; `nil` when it is over.
    package func view(ofLife number: Int, of member: Int) -> View? {
        life(number, of: member).map { life in
            View(
                members: life.node.members, isReady: life.node.isReady, hash: life.viewHash,
                statistics: life.node.membershipStatistics, condition: life.node.membershipCondition)
        }
    }

    /// Whether the given life of a member knows what it owns; `nil` when it is over.
    package func isReady(life: Int, of member: Int) -> Bool? {
        self.life(life, of: member)?.node.isReady
    }

    /// Lives on until the given life of a member is ready, or for `timeout`.
    ///
    /// - Returns: `false` when it was not ready in time, or its life ended.
    package func waitUntilReady(life: Int, of member: Int, within timeout: Duration) -> Bool {
        live(until: now + timeout) { isReady(life: life, of: member) != false }
        guard isReady(life: life, of: member) == true else { return false }
        // The threads that serve requests have been told of it, and hear it a moment later.
        let heard = members[member].life?.planes.map(\.latestMail).max() ?? now
        live(until: heard) { false }
        return isReady(life: life, of: member) == true
    }

    /// Has a member leave as its own process would, and ends it when everybody knows, or after `timeout`.
    package func leave(
        life number: Int, of member: Int, within timeout: Duration, upTo limit: Duration = .zero
    ) {
        waitOutPause(of: member)
        guard let life = life(number, of: member) else { return }
        note("\(members[member].name) leaves", .life, by: member)
        disturb([members[member]], until: now + timeout)
        let handoffTimeout = Node.handoffTime(within: timeout)
        driveNode(of: life) { node, moment, effects in
            node.leave(
                handingOffFor: handoffTimeout, upTo: limit - (timeout - handoffTimeout), at: moment,
                into: &effects)
        }
        var dueAt: Instant?
        while exchange(&dueAt, with: life.node.departureDueAt) != dueAt, !life.isOver, !life.node.hasLeft {
            live(until: now + timeout) { life.isOver || life.node.hasLeft }
        }
        guard !life.isOver else { return }
        note("\(members[member].name) has left", .life, by: member)
        end(members[member], isSilent: false)
    }

    /// Ends a process at once, so that its peers are told by their systems.
    package func stop(life number: Int, of member: Int) {
        guard life(number, of: member) != nil else { return }
        note("\(members[member].name) exits", .life, by: member)
        end(members[member], isSilent: false)
    }

    // MARK: Faults

    /// Lets something go wrong now, or when `delay` has passed, whatever is under way then.
    package func undergo(_ fault: Fault, after delay: Duration = .zero) {
        guard delay > .zero else { return inflict(fault) }
        queue.schedule(.step { [unowned self] in inflict(fault) }, at: now + delay)
    }

    /// How the network behaves from now on.
    package var networkConditions: NetworkConditions {
        get { network.conditions }
        set { changeNetwork(to: newValue) }
    }

    // MARK: What happened

    /// What happened so far, for people: one line each, the time in seconds first.
    package var account: [String] { trace.notes.map(\.line) }

    /// A hash of everything that happened so far.
    package var digest: UInt64 { trace.digest.value }

    /// Adds a line to the account.
    package func remark(_ text: String) { note(text) }

    /// Checks what must hold within each store.
    package func checkStores() {
        for member in members { member.life?.replica.store.checkInvariants() }
    }
}
