import GridCommands
import GridDeterminism
import GridDriver
import GridNode
import GridPlacement
import GridReplication
import GridRuntime
import GridVersioning

/// Asks how many replicas hold the forwarded writes of a loop's connections: soon after the writes, and again after a member crashes.
///
/// Only a write's primary knows that count. Without the audit, its crash would make the next `WAIT` report 0 for writes that were replicated
/// long before. A run sends one message to each member that has executed writes since the last run, however many connections there are.
final class ReplicationAudit {
    private struct Item {
        let connection: RESPConnection
        let writes: WriteTrail.Writes
        let source: ReplicaQuestion.Source
    }

    /// Which writes share a question.
    private struct Subject: Hashable {
        /// The member that executed the writes; `nil` for all departed members, because every remaining member answers for those.
        let member: OriginTag?
        let survival: ReplicaQuestion.Survival
    }

    private static let timeout = Duration.seconds(1)
    private static let shortestPause = Duration.milliseconds(250)
    private static let longestPause = Duration.seconds(4)
    /// The pause per member, added again for every thousand connections, because a run costs members times connections.
    private static let pausePerMember = Duration.milliseconds(25)

    private let timer: LoopTimer
    private let connections: () -> [RESPConnection]
    private var openQuestionCount = 0

    init(on loop: EventLoop, connections: @escaping () -> [RESPConnection]) {
        (timer, self.connections) = (LoopTimer(on: loop), connections)
        timer.onFire = { [unowned self] in timer.arm(at: SystemClock().monotonic + run()) }
        timer.arm(at: SystemClock().monotonic + Self.shortestPause)
    }

    func end() {
        timer.onFire = nil
        timer.close()
    }

    /// Returns the pause before the next run.
    private func run() -> Duration {
        guard openQuestionCount == 0 else { return Self.shortestPause }
        let connections = connections().filter { $0.auditing != nil }
        guard let (plane, replica) = connections.first?.auditing else { return Self.shortestPause }
        let ownership = replica.ownership
        guard ownership.table.ownerCount > 1 else { return Self.longestPause }
        for items in Self.items(of: connections, under: ownership).values {
            ask(about: items, under: ownership, on: plane)
        }
        let pause = Self.pausePerMember * (ownership.table.members.count * (1 + connections.count / 1_000))
        return min(max(pause, Self.shortestPause), Self.longestPause)
    }

    private static func items(of connections: [RESPConnection], under ownership: Ownership) -> [Subject:
        [Item]]
    {
        // Replicas lost in a crash are not restored until the handoffs end, so ignore the crash until then.
        let crashCount = ownership.outboxes.contains { $0?.isHandingOff == true } ? 0 : ownership.crashCount
        let members = Set(ownership.table.members.map { OriginTag(of: $0.id) })
        var items: [Subject: [Item]] = [:]
        for connection in connections {
            for writes in connection.writes.unconfirmed(atCrashCount: crashCount) {
                let source = writes.source(under: ownership)
                let subject =
                    members.contains(source.origin)
                    ? Subject(member: source.origin, survival: .unconfirmed)
                    : Subject(member: nil, survival: source.survival)
                items[subject, default: []].append(
                    Item(connection: connection, writes: writes, source: source))
            }
        }
        return items
    }

    private func ask(about items: [Item], under ownership: Ownership, on plane: PlaneDriver) {
        var sources: [OriginTag: ReplicaQuestion.Source] = [:]
        for source in items.map(\.source)
        where sources[source.origin].map({ source.since < $0.since }) ?? true {
            sources[source.origin] = source
            // What is known of the writes of one connection does not hold for those of the others.
            sources[source.origin]?.confirmedCount = 0
        }
        let question = ReplicaQuestion(
            sources: Array(sources.values), wantedCount: ownership.table.ownerCount - 1,
            includesDirectWrites: items.contains { $0.connection.writes.includesDirectWrites },
            timeout: Self.timeout)
        openQuestionCount += 1
        plane.perform(.delivery(question)) { result in
            self.openQuestionCount -= 1
            guard case .success(let findings) = result, findings.replicas != .unknown else { return }
            for item in items {
                item.connection.writes.confirm(item.writes, count: findings.replicas.count, under: ownership)
            }
        }
    }
}
