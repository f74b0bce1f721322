package import GridDeterminism
import GridIdentity
package import GridMembership
import GridSimulatedCluster

/// Members that have nothing but their membership, joined by a network of datagrams, in virtual time.
///
/// A ``World`` has connections, stores and clients, and tells what a cluster does for its users. This is the same
/// membership alone: fast enough for a thousand members or a thousand hours, to measure how soon and how surely failures
/// are found, and at what cost.
package final class MemberNetwork {
    private enum Event {
        case arrival([UInt8], from: Int, to: Int)
        /// The machine of a member refused or reset a connection of another one.
        case refusal(of: Int, to: Int)
        /// The driver of a member has found where a seed is.
        case found(NodeAddress, by: Int)
        case resume(Int)
        /// What waits in front of and behind a network card goes on.
        case release(Int)
    }

    /// What a member saw.
    package struct Observation {
        package let time: Instant
        package let observer: Int
        package let change: MemberChange
    }

    package private(set) var now = Instant.zero
    package private(set) var members: [NetworkedMember]
    /// Called with every change that a member reports.
    package var onChange: (Observation) -> Void = { _ in }

    /// How long a message takes.
    package var delay: ClosedRange<Duration> = .microseconds(200) ... .milliseconds(2)
    /// How many of a million messages are lost on their way.
    package var lossPartsPerMillion = 0
    /// How many events there were.
    package private(set) var eventCount = 0

    private let configuration: MembershipConfiguration
    private var queue = EventQueue<Event>()
    private var alarms: AlarmClock
    private var random: SeededRandom
    private var effects = MembershipEffects()
    /// The member that listens at each port.
    private static let firstPort = 1_024

    package init(memberCount: Int, seed: UInt64, configuration: MembershipConfiguration = .init()) {
        precondition((1...50_000).contains(memberCount), "a network has 1 to 50,000 members: \(memberCount)")
        self.configuration = configuration
        random = SeededRandom(seed: seed)
        alarms = AlarmClock(ownerCount: memberCount)
        members = (0..<memberCount).map { NetworkedMember(index: $0) }
    }

    private static func address(_ index: Int) -> NodeAddress {
        guard let address = NodeAddress(host: "10.0.0.1", port: UInt16(firstPort + index)) else {
            preconditionFailure("member \(index) has no address")
        }
        return address
    }

    /// The name of a member.
    package static func name(_ index: Int) -> String { "m\(index)" }

    /// Which member has this name.
    package static func index(of name: String) -> Int {
        Int(name.dropFirst()) ?? 0
    }

    // MARK: What happens to members

    /// Starts a member under a new epoch; `seeds` are the members that it asks.
    package func start(_ index: Int, seeds: [Int] = [0]) {
        let member = members[index]
        member.epoch += 1
        member.membership = MembershipBox(
            Membership(
                local: Member(
                    id: NodeID(name: Self.name(index), epoch: member.epoch), address: Self.address(index)),
                configuration: configuration, random: random.split()))
        member.isMachineUp = true
        drive(index) { $0.start(seeds: seeds.map(Self.address), at: now, into: &$1) }
    }

    /// Starts all members at times spread over `span`.
    package func startAll(within span: Duration = .milliseconds(100), seeds: [Int] = [0]) {
        for index in members.indices {
            run(for: span / members.count)
            start(index, seeds: seeds)
        }
    }

    /// Ends a process: with its machine, so that nobody is told, or alone, so that its connections are reset.
    package func crash(_ index: Int, resettingConnections: Bool = false) {
        let member = members[index]
        member.membership = nil
        member.isMachineUp = resettingConnections
        member.inbox.removeAll()
        member.outbox.removeAll()
        member.isPaused = false
        member.isClogged = false
        alarms.cancel(index)
        guard resettingConnections else { return }
        for other in members where other.membership != nil {
            queue.schedule(.refusal(of: index, to: other.index), at: now + random.duration(in: delay))
        }
    }

    /// Suspends a process: it catches up afterwards.
    package func pause(_ index: Int, for duration: Duration) {
        guard members[index].membership != nil, !members[index].isPaused else { return }
        members[index].isPaused = true
        queue.schedule(.resume(index), at: now + duration)
    }

    /// Lets a member say something new about itself.
    package func describe(_ index: Int, weight: UInt16) {
        drive(index) { membership, _ in membership.describe(zone: "", weight: weight, at: now) }
    }

    /// Holds up everything that a member sends and receives, while its process runs on.
    package func clog(_ index: Int, for duration: Duration) {
        guard members[index].membership != nil, !members[index].isClogged else { return }
        members[index].isClogged = true
        queue.schedule(.release(index), at: now + duration)
    }

    // MARK: Time

    package func run(for duration: Duration) { run(until: now + duration) }

    /// Lets everything happen that happens until `end`.
    package func run(until end: Instant) {
        while let time = nextTime, time <= end {
            now = time
            eventCount += 1
            if let alarm = alarms.nextPosition, queue.nextPosition.map({ alarm < $0 }) ?? true {
                guard let index = alarms.popFirst() else { preconditionFailure("an alarm is missing") }
                if !members[index].isPaused { drive(index) { $0.reachedDeadline(at: now, into: &$1) } }
            } else if let (_, event) = queue.next(notAfter: end) {
                handle(event)
            }
        }
        now = end
    }

    /// Runs until `isReached`, which is asked every `interval`; returns after how long, or `nil` at the limit.
    package func run(
        atMost limit: Duration, lookingEvery interval: Duration = .milliseconds(10),
        until isReached: (MemberNetwork) -> Bool
    ) -> Duration? {
        let start = now
        while now < start + limit {
            if isReached(self) { return now.elapsed(since: start) }
            run(for: interval)
        }
        return isReached(self) ? limit : nil
    }

    private var nextTime: Instant? {
        guard let alarm = alarms.nextPosition else { return queue.nextPosition?.time }
        return min(alarm.time, queue.nextPosition?.time ?? .distantFuture)
    }

    /// Whether every running member sees exactly the running members, with the same incarnations.
    package var hasConverged: Bool {
        let running = members.compactMap(\.membership)
        guard let first = running.first?.value.viewHash else { return true }
        return running.allSatisfy { $0.value.viewHash == first && $0.value.liveMemberCount == running.count }
    }

    // MARK: Private

    private func handle(_ event: Event) {
        switch event {
        case .arrival(let payload, let source, let destination):
            receive(payload, from: source, by: destination)
        case .refusal(let refused, let index):
            guard members[index].membership != nil, !members[index].isPaused else { return }
            drive(index) {
                $0.hintUnreachable(Self.address(refused), wasRefused: true, at: now, into: &$1)
            }
        case .found(let seed, let index):
            drive(index) { $0.found(seed, at: [seed], now: now, into: &$1) }
        case .resume(let index):
            resume(index)
        case .release(let index):
            release(index)
        }
    }

    private func receive(_ payload: [UInt8], from source: Int, by destination: Int) {
        let member = members[destination]
        guard member.membership != nil else {
            guard member.isMachineUp else { return }
            return queue.schedule(
                .refusal(of: destination, to: source), at: now + random.duration(in: delay))
        }
        guard !member.isPaused, !member.isClogged else { return member.inbox.append((payload, source)) }
        member.receivedByteCount += payload.count
        member.receivedMessageCount += 1
        drive(destination) { membership, effects in
            // The network damages nothing, and whatever is refused is counted by the member.
            try? membership.receive(payload.span, from: Self.address(source), at: now, into: &effects)
        }
    }

    /// A process that goes on first notices what is overdue, and then reads what came meanwhile.
    private func resume(_ index: Int) {
        let member = members[index]
        guard member.isPaused else { return }
        member.isPaused = false
        drive(index) { $0.reachedDeadline(at: now, into: &$1) }
        let inbox = member.inbox
        member.inbox.removeAll()
        for (payload, source) in inbox { receive(payload, from: source, by: index) }
    }

    private func release(_ index: Int) {
        let member = members[index]
        guard member.isClogged else { return }
        member.isClogged = false
        let (outbox, inbox) = (member.outbox, member.inbox)
        member.outbox.removeAll()
        member.inbox.removeAll()
        for (payload, destination) in outbox { send(payload, from: member, to: members[destination]) }
        for (payload, source) in inbox { receive(payload, from: source, by: index) }
    }

    private func drive(_ index: Int, _ body: (inout Membership, inout MembershipEffects) -> Void) {
        guard let box = members[index].membership else { return }
        body(&box.value, &effects)
        effects.drain { perform($0, of: index) }
        if let deadline = box.value.nextDeadline {
            alarms.set(index, at: queue.takePosition(at: max(deadline, now)))
        } else {
            alarms.cancel(index)
        }
    }

    private func perform(_ effect: MembershipEffect, of index: Int) {
        switch effect {
        case .send(let payload, let address):
            send(payload, from: members[index], to: members[Int(address.port) - Self.firstPort])
        case .distrust: break
        case .lookUp(let seed):
            queue.schedule(.found(seed, by: index), at: now + random.duration(in: delay))
        case .changed(let change):
            onChange(Observation(time: now, observer: index, change: change))
        }
    }

    private func send(_ payload: [UInt8], from source: NetworkedMember, to destination: NetworkedMember) {
        guard !source.isClogged else { return source.outbox.append((payload, destination.index)) }
        source.sentMessageCount += 1
        source.sentByteCount += payload.count
        guard source.side == destination.side else { return }
        let loss = max(lossPartsPerMillion, max(source.outwardLoss, destination.inwardLoss))
        guard loss == 0 || !random.happens(partsPerMillion: loss) else { return }
        queue.schedule(
            .arrival(payload, from: source.index, to: destination.index),
            at: now + random.duration(in: delay))
    }
}

/// One member of a ``MemberNetwork`` over all its lives.
package final class NetworkedMember {
    package let index: Int
    /// The process that runs, or `nil`.
    package fileprivate(set) var membership: MembershipBox?
    package fileprivate(set) var isPaused = false
    fileprivate var isMachineUp = false
    fileprivate var epoch: UInt64 = 0
    fileprivate var inbox: [(payload: [UInt8], source: Int)] = []
    fileprivate var outbox: [(payload: [UInt8], destination: Int)] = []
    package fileprivate(set) var isClogged = false

    /// Members on different sides do not reach each other.
    package var side = 0
    /// How many of a million messages to the member, and of those from it, are lost.
    package var inwardLoss = 0
    package var outwardLoss = 0

    package fileprivate(set) var sentMessageCount = 0
    package fileprivate(set) var sentByteCount = 0
    package fileprivate(set) var receivedMessageCount = 0
    package fileprivate(set) var receivedByteCount = 0

    init(index: Int) {
        self.index = index
    }
}

/// Holds a membership, which cannot be an element of an array itself.
package final class MembershipBox {
    package fileprivate(set) var value: Membership

    init(_ value: consuming Membership) {
        self.value = value
    }
}
