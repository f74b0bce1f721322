import GridCollections
import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
import GridWire

/// Gathers the requests that a loop has for one primary, sends them as one bundle, and completes them from its one answer.
///
/// It covers only the case in which nothing goes wrong. An errand that is declined begins anew as a single request. One that is overdue,
/// or whose connection is lost, is adopted by the ``WriteCoordinator`` as if it had been sent on its own; a plain read is hedged.
struct Courier: ~Copyable {
    typealias Key = GenerationalTable<Bundle>.Key

    struct Bundle: Sendable {
        let ownership: Ownership
        let node: UInt16
        let beganAt: Instant
        var errands: [Errand] = []
        var byteCount = 0
        /// What each errand is waited for as, once the bundle is overdue; empty before.
        var fates: [Fate] = []
        var request = PeerRequest.Key(rawValue: 0)
        var attempt = OrderForwarder.Dispatch(stamp: .zero, deadline: .zero, deadlineAt: .zero)

        var address: NodeAddress { ownership.addresses[Int(node)] }
    }

    enum Fate: Hashable, Sendable {
        case bundled
        /// It goes on as a read of its own.
        case hedged
        /// It is an order whose answer is expected under this request.
        case adopted(PeerRequest.Key)
    }

    private enum Task: Sendable {
        case hedge, handOver, expire
    }

    /// A bundle takes no more errands from so many bytes on, and none that is larger.
    private static let maximumByteCount = 64 << 10

    private let replica: Replica
    private let configuration: DataPlaneConfiguration
    /// The bundles that were not sent yet.
    private var open: [Bundle] = []
    /// For how many errands a new bundle has room, by the one before.
    private var usualCount = 8
    private var sent = GenerationalTable<Bundle>()
    private var timetable = Timetable<(key: Key, task: Task)>()
    /// How many errands are under way, those that others have taken over not included.
    private(set) var count = 0

    init(replica: Replica, configuration: DataPlaneConfiguration) {
        self.replica = replica
        self.configuration = configuration
    }

    var nextDeadline: Instant {
        open.isEmpty ? timetable.next : min(timetable.next, open[0].beganAt + configuration.hedgeDelay)
    }

    // MARK: Gathering

    /// Takes an errand for the primary of its slot; returns `false` when it has to go on its own.
    mutating func take(
        _ errand: consuming Errand, under ownership: Ownership, at now: Moment,
        into effects: inout DataPlaneEffects
    ) -> Bool {
        let byteCount = errand.key.count + errand.operand.count
        guard byteCount <= Self.maximumByteCount, ownership.ordering === ownership.table,
            ownership.localIndex != nil,
            let node = ownership.table.primary(of: errand.slot), node != ownership.localIndex
        else { return false }
        var index = open.count - 1
        while index >= 0, open[index].node != node { index -= 1 }
        if index < 0 || open[index].ownership !== ownership
            || open[index].errands.count == Errand.maximumCount
            || open[index].byteCount >= Self.maximumByteCount
        {
            if open.isEmpty { effects.hasOpenBundles = true }
            index = open.count
            open.append(Bundle(ownership: ownership, node: node, beganAt: now.instant))
            open[index].errands.reserveCapacity(usualCount)
        }
        open[index].byteCount += byteCount
        open[index].errands.append(consume errand)
        count += 1
        return true
    }

    /// Sends the bundles that are open.
    mutating func dispatch(
        _ reads: inout ReadCoordinator, _ writes: inout WriteCoordinator, over rpc: inout PeerRPC,
        at now: Moment
    ) {
        guard !open.isEmpty else { return }
        var bundles = exchange(&open, with: [])
        for index in bundles.indices where !send(&bundles[index], hedgedBy: reads, over: &rpc, at: now) {
            for errand in bundles[index].errands {
                begin(errand, since: bundles[index].beganAt, &reads, &writes, over: &rpc, at: now)
            }
        }
        bundles.removeAll(keepingCapacity: true)
        open = bundles
    }

    /// Returns `false` when the member takes no bundles, or there is any doubt that it answers.
    private mutating func send(
        _ bundle: inout Bundle, hedgedBy reads: borrowing ReadCoordinator, over rpc: inout PeerRPC,
        at now: Moment
    ) -> Bool {
        let (address, age) = (bundle.address, now.instant.elapsed(since: bundle.beganAt))
        guard age < configuration.probeDelay, bundle.ownership === replica.ownership,
            rpc.links.capabilities(at: address)?.contains(.bundles) == true,
            rpc.links.probeStart(at: address) == nil
        else { return false }
        // As for a single order: without another owner nobody could stand in.
        let allowance =
            bundle.ownership.table.ownerCount > 1 ? configuration.patience : configuration.writeTimeout - age
        let stamp = replica.clock.stamp(at: now.wall)
        let deadline = HybridTimestamp(wall: stamp.wall + allowance - .milliseconds(1), counter: 0)
        bundle.attempt = OrderForwarder.Dispatch(
            stamp: stamp, deadline: deadline, deadlineAt: now.instant + allowance)
        usualCount = min(2 * bundle.errands.count, Errand.maximumCount)
        let key = sent.insert(bundle)
        let request = rpc.ask(address, kind: DataKind.bundle, purpose: .bundle(key), at: now) {
            [errands = bundle.errands] in
            $0.write(deadline.packed)
            $0.write(errands)
        }
        guard let request else {
            sent.remove(key)
            return false
        }
        _ = sent.update(key) { $0.request = request }
        timetable.add((key, .handOver), at: now.instant + configuration.probeDelay)
        // Hedging a large bundle would multiply the load of a cluster that is merely busy.
        if bundle.errands.indices.contains(where: { bundle.errands[$0].task == .read }) {
            let delay = min(
                reads.hedgeDelay(of: bundle.node, in: bundle.ownership) * bundle.errands.count,
                configuration.hedgeDelay)
            timetable.add(
                (key, .hedge), at: min(now.instant + delay, bundle.beganAt + configuration.readTimeout))
        }
        return true
    }

    // MARK: Answers

    /// Reads the answer to a bundle; errands whose answers cannot be read are failed.
    mutating func receive(
        _ reader: inout WireReader, _ header: DataHeader, sentAt: Instant, for key: Key,
        _ reads: inout ReadCoordinator,
        _ writes: inout WriteCoordinator, over rpc: inout PeerRPC, at now: Moment
    ) throws(WireError) {
        guard var bundle = sent.remove(key) else { return }
        timetable.skip { [sent] in !sent.contains($0.key) }
        reads.noteAnswer(of: bundle.node, in: bundle.ownership, after: now.instant.elapsed(since: sentAt))
        var answers = BundleAnswers(replica: replica, askedAt: bundle.attempt.stamp.wall)
        let errands = bundle.errands
        for index in errands.indices {
            if index.isMultiple(of: BundleAnswers.groupCount) {
                answers.prefetch(for: errands.span.extracting(droppingFirst: index))
            }
            let fate = bundle.fates.isEmpty ? .bundled : bundle.fates[index]
            let outcome: BundleAnswers.Outcome
            do throws(WireError) {
                outcome = try answers.read(
                    &reader, to: errands.span[index], isWanted: fate == .bundled, at: now.wall)
            } catch {
                fail(&bundle, from: index, wasSent: true, &reads, &writes, over: &rpc, at: now)
                throw error
            }
            switch (outcome, fate) {
            case (.told(let answer), .bundled):
                count -= 1
                rpc.complete(errands[index].id, with: answer)
            case (.declined, .bundled):
                begin(bundle.errands[index], since: bundle.beganAt, &reads, &writes, over: &rpc, at: now)
            case (.unfinished(let answer), .bundled):
                let request = handOver(bundle.errands[index], of: bundle, &writes, over: &rpc, at: now)
                writes.receive(answer, clock: header.clock, to: request, over: &rpc, at: now)
            case (.unfinished(let answer), .adopted(let request)):
                writes.receive(answer, clock: header.clock, to: request, over: &rpc, at: now)
            case (.declined, .adopted(let request)), (.told, .adopted(let request)):
                writes.receive(.again, clock: header.clock, to: request, over: &rpc, at: now)
            case (_, .hedged):
                break
            }
        }
    }

    /// A bundle will not be answered; `wasSent` tells whether it may have been carried out all the same.
    mutating func fail(
        _ key: Key, wasSent: Bool, _ reads: inout ReadCoordinator, _ writes: inout WriteCoordinator,
        over rpc: inout PeerRPC, at now: Moment
    ) {
        guard var bundle = sent.remove(key) else { return }
        fail(&bundle, from: 0, wasSent: wasSent, &reads, &writes, over: &rpc, at: now)
    }

    mutating func reachedDeadline(
        _ reads: inout ReadCoordinator, _ writes: inout WriteCoordinator, over rpc: inout PeerRPC,
        at now: Moment
    ) {
        while let (key, task) = timetable.takeDue(at: now.instant) {
            guard var bundle = sent[key] else { continue }
            if task != .expire {
                // Until the member shows that it is there, further requests go one by one.
                rpc.probe(bundle.address, at: now)
                release(&bundle, from: 0, only: task, &reads, &writes, over: &rpc, at: now)
            }
            if task == .expire || bundle.fates.allSatisfy({ $0 == .hedged }) {
                sent.remove(key)
                rpc.take(bundle.request)
                continue
            }
            sent[key] = bundle
            if task == .handOver {
                timetable.add(
                    (key, .expire),
                    at: bundle.beganAt + max(configuration.readTimeout, configuration.writeTimeout))
            }
        }
        dispatch(&reads, &writes, over: &rpc, at: now)
    }

    // MARK: Giving errands up

    private mutating func fail(
        _ bundle: inout Bundle, from start: Int, wasSent: Bool, _ reads: inout ReadCoordinator,
        _ writes: inout WriteCoordinator, over rpc: inout PeerRPC, at now: Moment
    ) {
        release(&bundle, from: start, only: nil, &reads, &writes, over: &rpc, at: now)
        for case .adopted(let request) in bundle.fates[start...] {
            if case .write(let question) = rpc.take(request)?.purpose {
                writes.fail(question, wasSent: wasSent, over: &rpc, at: now)
            }
        }
    }

    /// Hedges the plain reads of a bundle and hands the other errands over, or does `only` one of the two.
    private mutating func release(
        _ bundle: inout Bundle, from start: Int, only task: Task?, _ reads: inout ReadCoordinator,
        _ writes: inout WriteCoordinator, over rpc: inout PeerRPC, at now: Moment
    ) {
        if bundle.fates.isEmpty { bundle.fates = Array(repeating: .bundled, count: bundle.errands.count) }
        for index in start..<bundle.errands.count where bundle.fates[index] == .bundled {
            let errand = bundle.errands[index]
            guard task == nil || (task == .hedge) == (errand.task == .read) else { continue }
            if errand.task == .read {
                bundle.fates[index] = .hedged
                begin(
                    errand, since: bundle.beganAt, avoidsPrimary: true, &reads, &writes, over: &rpc, at: now)
            } else {
                bundle.fates[index] = .adopted(handOver(errand, of: bundle, &writes, over: &rpc, at: now))
            }
        }
    }

    private mutating func handOver(
        _ errand: Errand, of bundle: borrowing Bundle, _ writes: inout WriteCoordinator,
        over rpc: inout PeerRPC, at now: Moment
    ) -> PeerRequest.Key {
        count -= 1
        return writes.adopt(
            order(of: errand, since: bundle.beganAt), sentTo: bundle.node, in: bundle.ownership,
            bundle.attempt, over: &rpc, at: now)
    }

    /// Begins an errand of which nothing has been done as a single request, with the time that it has left.
    private mutating func begin(
        _ errand: Errand, since start: Instant, avoidsPrimary: Bool = false, _ reads: inout ReadCoordinator,
        _ writes: inout WriteCoordinator, over rpc: inout PeerRPC, at now: Moment
    ) {
        count -= 1
        guard errand.task != .read else {
            return reads.begin(
                ReadCoordinator.Query(id: errand.id, key: errand.key), under: replica.ownership,
                until: start + configuration.readTimeout,
                avoidsPrimary: avoidsPrimary && now.instant < start + configuration.readTimeout, over: &rpc,
                at: now)
        }
        do throws(OperationFailure) {
            try writes.begin(order(of: errand, since: start), over: &rpc, at: now)
        } catch {
            rpc.complete(errand.id, with: .failed(error))
        }
    }

    private func order(of errand: Errand, since start: Instant) -> Order {
        Order(
            errand.decision, .one, for: .user(errand.id), tracedBy: nil,
            timeout: errand.task == .readAtPrimary ? configuration.readTimeout : configuration.writeTimeout,
            at: start)
    }
}
